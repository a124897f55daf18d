"""0001_initial.py - creates the table of orders."""
from django.db import migrations, models


class Migration(migrations.Migration):
    initial = True
    operations = [migrations.CreateModel("Order", [
        ("id", models.BigAutoField(auto_created=True, primary_key=True,
                                   serialize=False, verbose_name="ID")),
        ("item", models.TextField()),
        ("confirmed", models.BooleanField(default=False)),
    ])]
