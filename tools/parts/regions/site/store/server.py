"""Serves the requests that its standard input names, each in a transaction, for the customers of one country.

Each answer is a line of JSON: the result, the error, and the seconds of the slowest statement or of the commit.
"""

# mypy: ignore-errors

import json
import os
import sys
import time
import uuid

from django.contrib.sessions.backends.db import SessionStore
from django.db import Error, connection, transaction
from django.db.models import F, Sum

from .models import Account, Category, Line, Order, Payment, Product, Review, Visit

COUNTRY, ABROAD, PLANTED = (os.environ[name] for name in ("COUNTRY", "ABROAD", "PLANTED"))
sessions = []


def customer(country=COUNTRY):
    return Account.objects.get(email=f"first@{country}")


def fill():
    category, _ = Category.objects.get_or_create(name="books")
    Product.objects.bulk_create(Product(category=category, cents=100 + number) for number in range(20))
    Account.objects.bulk_create(Account(email=f"{number}@{COUNTRY}", country=COUNTRY, name=PLANTED) for number in range(200))
    Account.objects.create(email=f"first@{COUNTRY}", country=COUNTRY, name=PLANTED)
    # These rows change sides, so they have no planted value.
    Order.objects.create(account=Account.objects.create(email=f"mover@{COUNTRY}", country=COUNTRY))


def sign_up():
    account = Account.objects.create(email=f"{uuid.uuid4()}@{COUNTRY}", country=COUNTRY, name=PLANTED)
    session = SessionStore()
    session["account"] = account.id
    session.create()
    return session.session_key


def use_a_session():
    session = SessionStore(sessions[-1])
    session["name"] = Account.objects.get(id=session["account"]).name
    session.save()


def log_in_and_out():
    token = Visit.objects.create(account=customer()).token
    visit = Visit.objects.select_related("account").get(token=token)
    assert visit.account.country == COUNTRY
    visit.delete()


def browse():
    assert list(Product.objects.select_related("category").order_by("cents")[:10])


def order():
    made = Order.objects.create(account=customer(), note=PLANTED)
    Line.objects.bulk_create(Line(order=made, product=product, quantity=2) for product in Product.objects.order_by("id")[:2])
    Payment.objects.create(order=made, **made.lines.aggregate(cents=Sum(F("quantity") * F("product__cents"))))
    return made.id


def cancel_an_order():
    Order.objects.select_for_update().get(id=order()).delete()


def list_orders():
    account = customer()
    for each in account.order_set.select_related("payment").prefetch_related("lines__product").order_by("-id")[:5]:
        assert len(each.lines.all()) == 2 and each.payment.cents > 0
    assert Line.objects.filter(order__account=account).count() % 2 == 0


def favour():
    account = customer()
    products = list(Product.objects.order_by("id")[:3])
    account.favourites.set(products[1:])
    account.favourites.add(products[0])
    assert account.favourites.count() == 3


def review():
    account = customer()
    Review.objects.update_or_create(account=account, product=Product.objects.earliest("id"), defaults={"text": PLANTED})
    account.review_set.all().delete()


def edit_the_profile():
    account = customer()
    account.name = f"{PLANTED} {time.time()}"
    account.save()


def raise_a_price():
    Product.objects.filter(id=Product.objects.latest("id").id).update(cents=F("cents") + 1)


def visit_from_abroad():
    customer(ABROAD)


def move():
    account = Account.objects.get(email=f"mover@{COUNTRY}")
    account.country = ABROAD if account.country == COUNTRY else COUNTRY
    account.save()
    assert account.order_set.count() == 1


def import_an_order():
    Order.objects.create(id=-time.time_ns(), account=customer()).delete()


def serve():
    times = []

    def timed(execute, *arguments):
        began = time.monotonic()
        try:
            return execute(*arguments)
        finally:
            times.append(time.monotonic() - began)

    for line in sys.stdin:
        request = globals()[line.strip().replace(" ", "_")]
        result = error = None
        times.clear()
        try:
            with connection.execute_wrapper(timed), transaction.atomic():
                result = request()
                ended = time.monotonic()
            times.append(time.monotonic() - ended)
            if request is sign_up:
                sessions.append(result)
        except Error as failure:
            error = f"{getattr(failure.__cause__, 'sqlstate', None)} {failure}"
        print(json.dumps([result, error, max(times, default=0)]), flush=True)
