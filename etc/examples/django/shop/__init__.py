"""__init__.py - a shop that takes orders, and confirms them in the background."""
