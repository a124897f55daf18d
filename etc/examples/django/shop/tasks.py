"""tasks.py - the jobs that the worker runs."""
from celery import Celery
from django.apps import apps
from django.db import OperationalError

app = Celery("shop", broker="redis://redis")


# The job is retried if the database is briefly unavailable, as in a failover.
@app.task(acks_late=True, autoretry_for=[OperationalError], retry_backoff=True, max_retries=10)
def confirm(order_id):
    apps.get_model("shop", "Order").objects.filter(id=order_id).update(confirmed=True)
