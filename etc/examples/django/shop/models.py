"""models.py - the shop's only table."""
from django.db import models


class Order(models.Model):
    item = models.TextField()
    confirmed = models.BooleanField(default=False)
