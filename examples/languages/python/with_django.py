#!/usr/bin/env python3
"""An order and its job in one transaction of Django: with_django.py DATABASE EXTENSION"""

import json
import sys

import django
from django.conf import settings
from django.db import IntegrityError, connection, models, transaction
from django.db.backends.signals import connection_created
from django.dispatch import receiver

DATABASE, EXTENSION = sys.argv[1:]
OPTIONS = {"transaction_mode": "IMMEDIATE"} if django.VERSION >= (5, 1) else {}
settings.configure(DATABASES={
    "default": {"ENGINE": "django.db.backends.sqlite3", "NAME": DATABASE, "OPTIONS": OPTIONS}})
django.setup()


class Order(models.Model):
    customer = models.TextField()

    class Meta:
        app_label = "shop"
        db_table = "orders"


@receiver(connection_created)
def load_skein(connection, **_):
    sqlite = connection.connection
    sqlite.enable_load_extension(True)
    sqlite.load_extension(EXTENSION)
    sqlite.enable_load_extension(False)
    sqlite.execute("PRAGMA synchronous = FULL")
    sqlite.execute("SELECT honker_bootstrap()")


@transaction.atomic
def place_order(order_id, customer):
    Order.objects.create(id=order_id, customer=customer)
    payload = json.dumps({"order": order_id, "to": customer})
    with connection.cursor() as cursor:
        cursor.execute("SELECT skein_enqueue('receipts', %s)", [payload])


with connection.schema_editor() as editor:
    editor.create_model(Order)
place_order(1, "ann@example.org")
try:
    with transaction.atomic():
        place_order(2, "ben@example.org")
        place_order(1, "ben@example.org")
except IntegrityError:
    print("order 1 exists, so order 2 was rolled back, with its job")
