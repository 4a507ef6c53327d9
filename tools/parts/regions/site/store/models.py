"""The models of two releases. RELEASE in the environment chooses one."""

# mypy: ignore-errors

import os

from django.contrib.postgres.functions import RandomUUID
from django.db import models

IS_LATER = os.environ["RELEASE"] == "2"


class Category(models.Model):
    name = models.CharField(max_length=40, unique=True)


class Product(models.Model):
    category = models.ForeignKey(Category, models.PROTECT)
    cents = models.PositiveIntegerField()


class Account(models.Model):
    email = models.EmailField(unique=True)
    country = models.CharField(max_length=3 if IS_LATER else 2)
    name = models.CharField(max_length=80, db_index=IS_LATER)
    favourites = models.ManyToManyField(Product)
    if IS_LATER:
        is_active = models.BooleanField(default=True)


class Visit(models.Model):
    """A session whose token the server makes."""

    token = models.UUIDField(primary_key=True, db_default=RandomUUID())
    account = models.ForeignKey(Account, models.CASCADE)


class Order(models.Model):
    # To change this field, Django drops the foreign key and adds it again.
    account = models.ForeignKey(Account, models.CASCADE, null=IS_LATER)
    note = models.TextField(db_column="remark" if IS_LATER else None)


class Line(models.Model):
    order = models.ForeignKey(Order, models.CASCADE, related_name="lines")
    product = models.ForeignKey(Product, models.PROTECT)
    quantity = models.BigIntegerField() if IS_LATER else models.IntegerField()

    class Meta:
        constraints = [models.UniqueConstraint(fields=["order", "product"], name="one_line_each")] if IS_LATER else []


class Payment(models.Model):
    order = models.OneToOneField(Order, models.CASCADE)
    cents = models.IntegerField()


class Review(models.Model):
    account = models.ForeignKey(Account, models.CASCADE)
    product = models.ForeignKey(Product, models.CASCADE)
    text = models.TextField()
    if not IS_LATER:
        stars = models.IntegerField(default=3)

    class Meta:
        unique_together = [("account", "product")]


if IS_LATER:

    class Coupon(models.Model):
        code = models.CharField(max_length=20)
        winner = models.ForeignKey(Account, models.DO_NOTHING, null=True)
