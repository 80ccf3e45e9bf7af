"""The writes of postgres.py through the library that the argument names. Each check prints its result and the rows that it has left."""

import os
import sys
from collections.abc import Callable
from datetime import UTC, date, datetime
from decimal import Decimal
from functools import partial
from typing import Any
from uuid import UUID

import psycopg
from python_drivers import check

NOON = datetime(2025, 7, 1, 12, tzinfo=UTC)
FIELDS: dict[str, Any] = {"age": 30, "ltv": Decimal("1.50"), "score": 0.1, "vip": True, "born": date(1990, 1, 2), "note": "it's \\ \"Zoë\", {x}"}
# The ids that the checks write begin with w.
WRITTEN = [
    "SELECT id, country, age, ltv, score, vip, born, tags, note FROM contacts WHERE id >= 'w' ORDER BY id",
    "SELECT contact, time, amount, category FROM purchase WHERE contact >= 'w' ORDER BY 1, 2, 3",
    "SELECT * FROM pet ORDER BY contact, id",
    "SELECT * FROM product ORDER BY category",
]


def writes(name: str, write: Callable[[], object]) -> None:
    check(name, lambda: (write(), [observer.execute(query).fetchall() for query in WRITTEN]))


def error_of(write: Callable[[], object]) -> str:
    try:
        return f"no error, but {write()}"
    except Exception as error:
        return type(error).__name__


def with_django() -> None:
    import django
    from django.conf import settings

    database = {"ENGINE": "django.db.backends.postgresql", "NAME": "shop"}
    settings.configure(DATABASES={"default": database}, INSTALLED_APPS=["django.contrib.postgres"], TIME_ZONE="UTC")
    django.setup()
    from django.contrib.postgres.fields import ArrayField
    from django.db import connection, models
    from django.db.models import Count, F, OuterRef, Subquery, Value
    from django.db.models.functions import Concat, Now

    def model(table: str, name: str = "", **fields: object) -> Any:
        meta = type("Meta", (), {"app_label": "postgres", "db_table": table})
        return type(name or table, (models.Model,), {"__module__": __name__, "Meta": meta, **fields})

    def money() -> object:
        return models.DecimalField(max_digits=18, decimal_places=2, null=True)

    Contact = model(
        "contacts", id=models.TextField(primary_key=True), created_at=models.DateTimeField(db_default=Now()), country=models.CharField(max_length=2, null=True),
        age=models.IntegerField(null=True), ltv=money(), score=models.FloatField(null=True), vip=models.BooleanField(null=True),
        born=models.DateField(null=True), tags=ArrayField(models.TextField(), null=True), note=models.TextField(null=True),
    )

    def owner() -> object:
        return models.ForeignKey(Contact, models.CASCADE, db_column="contact")

    Purchase = model(
        "purchase", pk=models.CompositePrimaryKey("contact", "time"), contact=owner(), time=models.DateTimeField(), amount=money(), category=models.TextField(),
    )
    Pet = model("pet", pk=models.CompositePrimaryKey("contact", "id"), contact=owner(), id=models.TextField(), kind=models.TextField())
    Product = model("product", category=models.TextField(primary_key=True), cost=money())
    PetByID = model("pet", "pet_by_id", id=models.TextField(primary_key=True), contact=models.TextField(), kind=models.TextField())
    Typed = model("contacts", "typed", id=models.TextField(primary_key=True), country=models.UUIDField(), note=models.JSONField())
    contacts = Contact.objects
    ours = contacts.filter(id__startswith="w")

    def saved(row: Any, **values: object) -> None:
        vars(row).update(values)
        row.save()

    latest = Purchase.objects.filter(contact=OuterRef("id")).order_by("-time").values("amount")[:1]
    writes("create", lambda: contacts.create(id="w1", tags=["a", "b c"], **FIELDS).created_at > NOON)
    writes("duplicate", lambda: error_of(lambda: contacts.create(id="w1")))
    writes("save new", lambda: Contact(id="w2", country="PL").save())
    writes("save", lambda: saved(contacts.get(id="w1"), vip=False, tags=["news", "vip"], born=None))
    writes("get or create", lambda: [contacts.get_or_create(id="w3", defaults=FIELDS)[1] for _ in range(2)])
    writes("update or create", lambda: [contacts.update_or_create(id="w4", defaults={"age": age})[1] for age in (1, 2)])
    writes("bulk create", lambda: [c.created_at == NOON for c in contacts.bulk_create([Contact(id="w6", created_at=NOON), Contact(id="w5", **FIELDS)])])
    writes("ignore conflicts", lambda: contacts.bulk_create([Contact(id="w1"), Contact(id="w7")], ignore_conflicts=True))
    upserted = [Contact(id="w1", age=8), Contact(id="w8", age=9)]
    writes("update conflicts", lambda: contacts.bulk_create(upserted, update_conflicts=True, update_fields=["age"], unique_fields=["id"]))
    writes("bulk update", lambda: contacts.bulk_update([Contact(id="w2", tags=["x"], **FIELDS), Contact(id="w3")], ["tags", "country", *FIELDS]))
    writes("expressions", lambda: ours.update(age=F("age") + 1, ltv=F("ltv") * Decimal("1.075"), country=Concat(F("country"), Value("X"))))
    writes("event", lambda: Purchase.objects.create(contact_id="w1", time=NOON, amount=5, category="hats").amount)
    events = [Purchase(contact_id=f"w{i}", time=NOON.replace(day=i + 1), amount=i - 2 or None, category=FIELDS["note"]) for i in range(1, 5)]
    writes("events", lambda: len(Purchase.objects.bulk_create(events)))
    writes("update by a join", lambda: ours.filter(purchase__amount__gt=1).update(vip=True))
    writes("update by a subquery", lambda: ours.update(ltv=Subquery(latest)))
    check("annotate", lambda: [(c.id, c.tags, c.n) for c in ours.annotate(n=Count("purchase__time")).order_by("id")])
    writes("object", lambda: saved(Pet.objects.create(contact_id="w1", id="rex", kind="cat"), kind="dog"))
    writes("object by its id", lambda: saved(PetByID.objects.get(id="rex"), kind="fox"))
    document = {"name": FIELDS["note"], "b": [1.5, 1e22, None], "aa": {}}
    writes("uuid and json", lambda: saved(Typed.objects.create(id="w9", country=UUID(int=0xABC), note=[]), note=document))
    check("read json", lambda: Typed.objects.get(id="w9").note)
    writes("lookup", lambda: saved(Product.objects.create(category="hats", cost=1), cost=2))
    writes("delete lookup", lambda: Product.objects.get(category="hats").delete())
    writes("delete event", lambda: Purchase.objects.get(contact_id="w4").delete())
    writes("delete", lambda: contacts.get(id="w1").delete())
    writes("delete many", lambda: ours.exclude(age=3).delete())
    check("keys", lambda: sorted(connection.introspection.get_constraints(connection.cursor(), "pet").items()))
    relations = partial(connection.introspection.get_relations, connection.cursor(), "purchase")
    check("relations", lambda: {column: (key, table, str(on_delete)) for column, (key, table, on_delete) in relations().items()})


def with_sqlalchemy(driver: str) -> None:
    from sqlalchemy import create_engine, delete, inspect, literal, select, update
    from sqlalchemy.dialects.postgresql import insert
    from sqlalchemy.ext.automap import automap_base
    from sqlalchemy.orm import Session

    engine = create_engine(f"postgresql+{driver}://")
    base = automap_base()
    base.prepare(autoload_with=engine)
    Contact, Pet, Product, purchase = base.classes.contacts, base.classes.pet, base.classes.product, base.metadata.tables["purchase"]

    def commits(name: str, write: Callable[[Any], object]) -> None:
        def run() -> object:
            with Session(engine) as session, session.begin():
                return write(session)

        writes(name, run)

    upsert = insert(Contact).values([{"id": "w1", "age": 2}, {"id": "w6", "age": 3}])
    adding = upsert.on_conflict_do_update(index_elements=["id"], set_={"age": Contact.age + upsert.excluded.age})
    selected = select(Contact.id, literal(NOON), Contact.age).where(Contact.id.in_(["w1", "w6"]))
    buyers = (Contact.id == purchase.c.contact, Contact.id >= "w")
    check("keys", lambda: [read("pet") for read in (inspect(engine).get_pk_constraint, inspect(engine).get_foreign_keys, inspect(engine).get_indexes)])
    commits("add", lambda s: s.add(Contact(id="w1", tags=["a", "b c"], pet_collection=[Pet(id="rex", kind="cat")], **FIELDS)))
    commits("add all", lambda s: s.add_all([Contact(id="w2", **FIELDS), Contact(id="w3"), Product(category="hats", cost=1)]))
    commits("change", lambda s: setattr(s.get(Contact, "w1", with_for_update=True), "tags", ["news", "vip"]))
    commits("merge", lambda s: [bool(s.merge(row)) for row in (Contact(id="w2", vip=False), Pet(contact="w1", id="rex", kind="dog"))])
    commits("returning", lambda s: [c.id for c in s.scalars(insert(Contact).returning(Contact, sort_by_parameter_order=True), [{"id": "w5"}, {"id": "w4"}])])
    commits("upsert", lambda s: s.execute(adding.returning(Contact.age)).all())
    commits("update by keys", lambda s: bool(s.execute(update(Contact), [{"id": "w3", "age": 1}, {"id": "w4", "age": 2}])))
    commits("update", lambda s: sorted(s.execute(update(Contact).where(Contact.id.like("w%")).values(age=Contact.age + 1).returning(Contact.id, Contact.age))))
    commits("from select", lambda s: bool(s.execute(insert(purchase).from_select(["contact", "time", "amount"], selected))))
    commits("update from", lambda s: s.execute(update(Contact).where(*buyers).values(ltv=purchase.c.amount)).rowcount)
    commits("delete using", lambda s: s.execute(delete(Contact).where(*buyers, purchase.c.amount < 10)).rowcount)
    commits("delete", lambda s: [s.delete(row) for row in (s.get(Contact, "w1"), s.get(Product, "hats"))])


def with_pandas(driver: str) -> None:
    import pandas
    from sqlalchemy import create_engine

    engine = create_engine(f"postgresql+{driver}://")
    people = pandas.DataFrame([FIELDS | {"id": f"w{i}", "age": i or None, "ltv": i * 1.1} for i in range(250)])
    # Many rows share their contact and their time, and some are equal.
    bought = pandas.DataFrame([{"contact": f"w{i % 7}", "time": NOON, "amount": i % 1400 / 4, "category": None} for i in range(3000)])
    writes("contacts", lambda: people.to_sql("contacts", engine, if_exists="append", index=False, chunksize=100))
    writes("events", lambda: bought.to_sql("purchase", engine, if_exists="append", index=False, chunksize=100))
    writes("many rows at once", lambda: bought.to_sql("purchase", engine, if_exists="append", index=False, chunksize=1000, method="multi"))


if __name__ == "__main__":
    libraries: dict[str, Callable[..., None]] = {"Django": with_django, "ORM": with_sqlalchemy, "to_sql": with_pandas}
    with psycopg.connect(autocommit=True) as observer:
        if "IS_MUSTER" not in os.environ:
            observer.execute("ALTER TABLE contacts ALTER created_at SET DEFAULT now()")
        try:
            libraries[sys.argv[1]](*sys.argv[2:])
        finally:
            observer.execute("DELETE FROM contacts WHERE id >= 'w'; DELETE FROM product WHERE TRUE")
