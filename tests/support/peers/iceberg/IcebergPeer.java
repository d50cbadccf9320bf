// Reads and changes a table with Apache Iceberg's Java library. The table is not partitioned, and begins with `id bigint, v text`.
//
//   IcebergPeer CATALOG_URL TABLE read | rewrite | delete-position ID | delete-equal ID
import java.util.Map;
import java.util.UUID;
import org.apache.hadoop.conf.Configuration;
import org.apache.iceberg.FileFormat;
import org.apache.iceberg.MetadataColumns;
import org.apache.iceberg.Schema;
import org.apache.iceberg.Table;
import org.apache.iceberg.catalog.TableIdentifier;
import org.apache.iceberg.data.GenericFileWriterFactory;
import org.apache.iceberg.data.GenericRecord;
import org.apache.iceberg.data.IcebergGenerics;
import org.apache.iceberg.data.Record;
import org.apache.iceberg.deletes.PositionDelete;
import org.apache.iceberg.encryption.EncryptedOutputFile;
import org.apache.iceberg.rest.RESTCatalog;

public class IcebergPeer {
  public static void main(String[] arguments) throws Exception {
    try (var catalog = new RESTCatalog()) {
      catalog.setConf(new Configuration());
      catalog.initialize("peer", Map.of("uri", arguments[0], "io-impl", "org.apache.iceberg.hadoop.HadoopFileIO"));
      Table table = catalog.loadTable(TableIdentifier.parse(arguments[1]));
      switch (arguments[2]) {
        case "read" -> IcebergGenerics.read(table).build().forEach(row -> System.out.println(row.get(0) + "|" + row.get(1)));
        case "rewrite" -> rewrite(table);
        case "delete-position" -> deletePosition(table, Long.valueOf(arguments[3]));
        case "delete-equal" -> deleteEqual(table, Long.valueOf(arguments[3]));
        default -> throw new IllegalArgumentException(arguments[2]);
      }
    }
  }

  static EncryptedOutputFile newFile(Table table) {
    String path = table.locationProvider().newDataLocation(UUID.randomUUID() + ".parquet");
    return table.encryption().encrypt(table.io().newOutputFile(path));
  }

  static GenericFileWriterFactory.Builder writers(Table table) {
    return new GenericFileWriterFactory.Builder(table).dataFileFormat(FileFormat.PARQUET).deleteFileFormat(FileFormat.PARQUET);
  }

  // As in Spark's rewrite_data_files, the new file has the sequence number of the snapshot that was read.
  static void rewrite(Table table) throws Exception {
    var writer = writers(table).build().newDataWriter(newFile(table), table.spec(), null);
    try (writer) {
      writer.write(IcebergGenerics.read(table).build());
    }
    var snapshot = table.currentSnapshot();
    var rewrite = table.newRewrite().validateFromSnapshot(snapshot.snapshotId()).dataSequenceNumber(snapshot.sequenceNumber());
    table.newScan().planFiles().forEach(task -> rewrite.deleteFile(task.file()));
    rewrite.addFile(writer.toDataFile()).commit();
  }

  static void deletePosition(Table table, Long id) throws Exception {
    var columns = new Schema(table.schema().findField("id"), MetadataColumns.FILE_PATH, MetadataColumns.ROW_POSITION);
    var writer = writers(table).build().newPositionDeleteWriter(newFile(table), table.spec(), null);
    try (writer) {
      for (Record row : IcebergGenerics.read(table).project(columns).build()) {
        if (id.equals(row.get(0))) writer.write(PositionDelete.<Record>create().set((String) row.get(1), (Long) row.get(2)));
      }
    }
    table.newRowDelta().addDeletes(writer.toDeleteFile()).commit();
  }

  static void deleteEqual(Table table, Long id) throws Exception {
    Schema key = table.schema().select("id");
    var factory = writers(table).equalityFieldIds(new int[] {key.findField("id").fieldId()}).equalityDeleteRowSchema(key).build();
    var writer = factory.newEqualityDeleteWriter(newFile(table), table.spec(), null);
    try (writer) {
      writer.write(GenericRecord.create(key).copy("id", id));
    }
    table.newRowDelta().addDeletes(writer.toDeleteFile()).commit();
  }
}
