# mypy: ignore-errors

from django.db import models
from django.db.models.functions import Now


class Account(models.Model):
    name = models.CharField(max_length=40, unique=True)
    balance = models.IntegerField(default=0)


class Deposit(models.Model):
    account = models.ForeignKey(Account, on_delete=models.CASCADE)
    balance = models.IntegerField()
    at = models.DateTimeField(db_default=Now())
