"""One view, and a customer who calls it until the standard input ends."""

# mypy: ignore-errors

import select
import sys
import time

from django.db import connection
from django.http import JsonResponse
from django.test import Client
from django.urls import path

from .models import Account, Deposit


def deposit(request, name):
    account, _ = Account.objects.select_for_update().get_or_create(name=name)
    account.balance += 1
    account.save()
    made = Deposit.objects.create(account=account, balance=account.balance)
    # Most faults are to meet an open transaction.
    time.sleep(0.02)
    assert account.deposit_set.latest("id").at == made.at
    return JsonResponse({"id": made.id, "balance": made.balance})


urlpatterns = [path("<name>", deposit)]


def customer(name):
    """Prints how many deposits were acknowledged. Any error ends the process."""
    client, shown = Client(), []
    while not select.select([sys.stdin], [], [], 0)[0]:
        shown.append(client.post(f"/{name}").json())
    stored = list(Deposit.objects.filter(account__name=name).order_by("id").values("id", "balance"))
    assert stored == shown and [each["balance"] for each in shown] == list(range(1, len(shown) + 1))
    connection.close()
    print(len(shown))
