# Active Record's introspection, queries and writes: with_active_record.rb PORT USER
require "active_record"

ActiveRecord::Base.establish_connection("postgresql://#{ARGV[1]}@127.0.0.1:#{ARGV[0]}/weir")
ActiveRecord::Migration.verbose = false

class Author < ActiveRecord::Base
  has_many :posts, dependent: :delete_all
  has_one :totals, class_name: "PerAuthor"
end

class Post < ActiveRecord::Base
  belongs_to :author
  attribute :reading, :interval
end

class PerAuthor < ActiveRecord::Base
  self.table_name = "per_author"
end

class Note < ActiveRecord::Base
end

def show(name)
  puts "#{name}: #{yield.inspect}"
rescue StandardError => error
  warn "FAILED #{name}: #{error.message}"
end

db = ActiveRecord::Base.connection
authors = Author.order(:id)
posts = Post.order(:id)
at = Time.utc(2026, 3, 29, 0, 30)

show(:objects) { [db.tables.sort, db.views.sort, db.data_source_exists?("per_author"), db.schema_exists?("public")] }
show(:keys) { [db.primary_key("posts"), db.indexes("posts"), db.foreign_keys("posts"), db.table_comment("posts")] }
%w[authors posts per_author].each do |table|
  show(table) { db.columns(table).map { |c| [c.name, c.sql_type, c.type, c.null, c.default, c.comment] } }
end
show(:schema_dump) { ActiveRecord::SchemaDumper.dump(db, StringIO.new).string.lines.grep(/create_table| t\./) }
show(:rows) { posts.map(&:attributes) }
show(:find) { [Author.find(1).name, Author.find_by(name: "Bob").id, Author.exists?(9), posts.offset(1).limit(2).ids] }
show(:filters) { posts.where(price: 1..10).or(posts.where(price: nil)).where.not(author_id: [2, 3]).ids }
show(:text) { posts.where("title ILIKE ? OR ? = ANY (tags) OR meta ->> 'lang' = ?", "%joins%", "kafka", "de").ids }
show(:times) { [posts.where(at: at..).ids, Post.group("date(at)").order(Arel.sql("date(at)")).count] }
show(:view) { authors.joins(:totals).where(per_author: { total: 1.. }).pluck(:name, :total) }
show(:preload) { authors.includes(:posts).map { |author| author.posts.map(&:id).sort } }
show(:eager_load) { authors.eager_load(:posts).where(posts: { price: 1.. }).limit(2).map { |author| author.posts.size } }
show(:counts) { authors.left_joins(:posts).group(:id).select("authors.*, count(posts.id) AS n").map { |a| [a.name, a.n] } }
show(:missing) { [authors.where.missing(:posts).ids, authors.where(id: Post.select(:author_id)).ids] }
show(:aggregates) { [Post.sum(:price), Post.average(:price), Post.maximum(:at), Post.distinct.count(:author_id)] }
show(:having) { Post.group(:author_id).having("count(*) > ?", 1).sum(:price) }
show(:batches) { Post.in_batches(of: 2).map(&:ids) }
show(:create) { Author.create!(id: 4, name: "Dée").reload.attributes }
show(:types) { Post.create!(id: 10, author_id: 4, title: "'", at: at, tags: ['"', nil], meta: { n: [1] }, reading: 1.hour).id }
show(:update) { Author.transaction { Author.find(4).update!(born: at.to_date) } }
show(:increment) { Post.update_counters(1, price: 2) }
show(:update_all) { Post.joins(:author).where(authors: { name: "Ann" }).update_all("score = score * 2") }
show(:insert_all) { Author.insert_all([{ id: 2, name: "Nobody" }, { id: 5, name: "Eve" }]).rows }
show(:upsert_all) { Author.upsert_all([{ id: 1, name: "Anne" }, { id: 6, name: "Fay" }]).rows }
show(:destroy) { Author.find(2).destroy!.id }
show(:migrate) do
  db.create_table(:notes, id: :uuid) { |t| t.string :text, null: false }
  db.add_column(:notes, :stars, :integer, default: 3)
  note = Note.create!(text: "first").reload
  [note.id.size, note.text, note.stars].tap { db.drop_table(:notes) }
end
