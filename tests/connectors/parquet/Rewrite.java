import org.apache.iceberg.Files;
import org.apache.iceberg.Schema;
import org.apache.iceberg.SchemaParser;
import org.apache.iceberg.data.parquet.GenericParquetReaders;
import org.apache.iceberg.data.parquet.GenericParquetWriter;
import org.apache.iceberg.parquet.Parquet;
import org.apache.parquet.column.ParquetProperties.WriterVersion;

/** Copies the rows of a file of generate.py with Iceberg's writer, in both page versions. The argument is the schema. */
public class Rewrite {
    public static void main(String[] arguments) throws Exception {
        Schema schema = SchemaParser.fromJson(arguments[0]);
        for (String version : new String[] {"v1", "v2"}) {
            var input = Parquet.read(Files.localInput("pyarrow_snappy.parquet")).project(schema)
                .createReaderFunc(type -> GenericParquetReaders.buildReader(schema, type));
            var output = Parquet.write(Files.localOutput("./java_" + version + ".parquet")).schema(schema).overwrite()
                .createWriterFunc(type -> GenericParquetWriter.create(schema, type))
                .writerVersion(WriterVersion.fromString(version)).set("write.parquet.compression-codec", "zstd");
            try (var rows = input.build(); var writer = output.build()) {
                writer.addAll(rows);
            }
        }
    }
}
