"""Django's introspection, queries and writes."""

import datetime
import io
import uuid
from decimal import Decimal

import django
from django.conf import settings
from django.contrib.postgres.aggregates import ArrayAgg, BoolOr, StringAgg
from django.contrib.postgres.fields import ArrayField
from django.core.management import call_command
from django.db import connection, models, transaction
from django.db.models import Avg, Case, Count, Exists, F, Max, OuterRef, Q, StdDev, Subquery, Sum, Value, When, Window
from django.db.models import functions as fn
from steps import DATABASE, HOST, PORT, USER, show

SERVER = {"ENGINE": "django.db.backends.postgresql", "HOST": HOST, "PORT": PORT, "USER": USER, "NAME": DATABASE}
# Models need an installed application, and any module can be one.
settings.configure(DATABASES={"default": SERVER}, INSTALLED_APPS=["steps"], TIME_ZONE="Europe/Berlin")
django.setup()
AT = datetime.datetime(2026, 3, 29, 0, 30, tzinfo=datetime.UTC)


def table(name):
    return type("Meta", (), {"app_label": "steps", "db_table": name})


class Author(models.Model):
    id = models.IntegerField(primary_key=True)
    name = models.CharField(max_length=50)
    born = models.DateField(null=True)
    active = models.BooleanField(db_default=True)
    Meta = table("authors")


class Post(models.Model):
    id = models.BigIntegerField(primary_key=True)
    author = models.ForeignKey(Author, models.CASCADE, null=True, related_name="posts")
    title = models.TextField()
    price = models.DecimalField(max_digits=10, decimal_places=2, null=True)
    at = models.DateTimeField(null=True)
    tags = ArrayField(models.TextField(), null=True)
    meta = models.JSONField(null=True)
    token = models.UUIDField(null=True)
    reading = models.DurationField(null=True)
    score = models.FloatField(null=True)
    Meta = table("posts")


class PerAuthor(models.Model):
    author = models.OneToOneField(Author, models.DO_NOTHING, primary_key=True, related_name="totals")
    total = models.DecimalField(max_digits=12, decimal_places=2)
    Meta = table("per_author")


class Note(models.Model):
    id = models.UUIDField(primary_key=True)
    text = models.CharField(max_length=20)
    Meta = table("notes")


authors, posts = Author.objects.order_by("id"), Post.objects.order_by("id")
own = Post.objects.filter(author=OuterRef("pk"))


def ids(*conditions, **lookups):
    return list(posts.filter(*conditions, **lookups).values_list("id", flat=True))


def computed(rows, *expressions):
    return list(rows.values_list("id", *expressions))


def inspect():
    text = io.StringIO()
    call_command("inspectdb", include_views=True, stdout=text)
    return text.getvalue()


def constraints():
    with connection.cursor() as cursor:
        return connection.introspection.get_constraints(cursor, "posts")


def save():
    author = Author.objects.create(id=4, name="Dée")
    author.born = AT.date()
    author.save()
    Author(id=5, name="Eve", active=False).save()
    return author.active, list(authors.values_list())


def nested():
    with transaction.atomic(), transaction.atomic():
        return [authors.get_or_create(id=n, defaults={"name": "Fay"})[1] for n in (5, 6)]


def migrate():
    with connection.schema_editor() as editor:
        editor.create_model(Note)
    Note.objects.create(id=uuid.UUID(int=1), text="first")
    stars = models.IntegerField(null=True)
    stars.contribute_to_class(Note, "stars")
    with connection.schema_editor() as editor:
        editor.add_field(Note, stars)
    rows = list(Note.objects.values_list())
    with connection.schema_editor() as editor:
        editor.delete_model(Note)
    return rows


show(
    inspectdb=inspect,
    constraints=constraints,
    rows=lambda: list(posts.values_list()),
    cursor=lambda: [post.title for post in posts.iterator(chunk_size=2)],
    view=lambda: computed(authors.filter(totals__total__gt=1), "totals__total"),
    text=lambda: [
        ids(title__icontains="KAFKA"),
        ids(title__startswith="50%"),
        ids(title__iregex="^s.*s$"),
        ids(title__in=["Joins"]),
    ],
    logic=lambda: ids(Q(price__range=(1, 10)) | Q(price=None), ~Q(author__name__iexact="BOB")),
    times=lambda: [ids(at__date=AT.date()), ids(at__year=2026, at__week_day=1), ids(at__time__gt="12:00"), ids(at__lt=fn.Now())],
    durations=lambda: computed(posts.filter(reading__gt=datetime.timedelta(minutes=1)), F("at") + F("reading")),
    arrays=lambda: [ids(tags__contains=["sql"]), ids(tags__overlap=["a", "kafka"]), ids(tags__len=0), ids(tags__0="kafka")],
    json=lambda: [ids(meta__lang="en"), ids(meta__has_key="stars"), ids(meta__contains={"stars": 5}), ids(meta__stars__gt=3)],
    related=lambda: [(post.id, post.author and post.author.name) for post in posts.select_related("author")],
    prefetch=lambda: [sorted(post.id for post in author.posts.all()) for author in authors.prefetch_related("posts")],
    counts=lambda: [(one.name, one.n, one.worth) for one in authors.annotate(n=Count("posts"), worth=Sum("posts__price"))],
    having=lambda: authors.annotate(n=Count("posts", filter=Q(posts__price__gt=1), distinct=True)).filter(n__gt=0).count(),
    aggregates=lambda: posts.aggregate(Avg("price"), Max("at"), StdDev("price"), Sum("reading"), b=BoolOr("author__active")),
    lists=lambda: posts.aggregate(a=ArrayAgg("id", order_by="-id", default=[]), s=StringAgg("title", ",", order_by="title")),
    months=lambda: list(posts.values_list(fn.TruncMonth("at")).annotate(n=Count("*")).order_by(fn.TruncMonth("at"))),
    subqueries=lambda: computed(authors, Exists(own), Subquery(own.order_by("-id").values("title")[:1])),
    exclude=lambda: computed(authors.exclude(posts__price__gt=5)),
    windows=lambda: computed(posts.annotate(r=Window(fn.Rank(), partition_by="author", order_by="-price")).filter(r=1)),
    distinct=lambda: computed(Post.objects.order_by("author_id", "-id").distinct("author_id")),
    union=lambda: list(Author.objects.values_list("name").union(Post.objects.values_list("title")).order_by("name")[1:4]),
    functions=lambda: computed(
        authors,
        fn.Concat(fn.Upper("name"), Value("/"), fn.Cast("id", models.CharField())),
        fn.Coalesce("born", AT.date()),
        fn.Round(fn.Sqrt("id"), 2),
        fn.JSONObject(n=fn.Length("name")),
        Case(When(active=True, then=Value("yes")), default=Value("no")),
    ),
    save=save,
    nested=nested,
    bulk_create=lambda: posts.bulk_create(
        Post(id=n, author_id=4, title=f"No. {n}", price=Decimal(n), at=AT, meta={"n": [n]}, token=uuid.UUID(int=n))
        for n in (10, 11)
    ),
    bulk_arrays=lambda: posts.bulk_create(Post(id=n, title="'", tags=['a"b', None], reading=AT - AT) for n in (12, 13)),
    bulk_update=lambda: posts.bulk_update([Post(id=10, title="ten"), Post(id=11, title="eleven")], ["title"]),
    upsert=lambda: authors.bulk_create(
        [Author(id=1, name="Anne"), Author(id=7, name="Gus")], update_conflicts=True, update_fields=["name"], unique_fields=["id"]
    ),
    ignore=lambda: authors.bulk_create([Author(id=2, name="Nobody"), Author(id=8, name="Hal")], ignore_conflicts=True),
    update=lambda: posts.filter(author__name="Dée").update(price=F("price") * 2),
    delete=lambda: authors.filter(name="Bob").delete(),
    migrate=migrate,
)
