"""__init__.py - the database migrations."""
