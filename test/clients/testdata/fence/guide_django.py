"""Runs the guide's migration and view, which are in the package shop, with ATOMIC_REQUESTS."""

import django
from django.conf import settings
from django.core.management import call_command
from django.db import models
from django.test import Client
from django.urls import path
from libraries import URL
from shop import views

database = {"NAME": URL.database, "HOST": URL.host, "PORT": URL.port, "USER": URL.username}
settings.configure(
    ALLOWED_HOSTS=["testserver"],
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "ATOMIC_REQUESTS": True, **database}},
    INSTALLED_APPS=["shop"],
    ROOT_URLCONF=__name__,
)
django.setup()
call_command("migrate")


class Invoice(models.Model):
    id = models.IntegerField(primary_key=True)
    amount = models.IntegerField()

    class Meta:
        app_label, db_table = "shop", "invoices"


views.Invoice = Invoice
urlpatterns = [path("<int:number>", views.add_fee)]
print(Client().post("/42").content.decode())
