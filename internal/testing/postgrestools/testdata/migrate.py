"""Runs each file that the arguments name through Django's RunSQL, in one migration."""
import os
import sys
from pathlib import Path
from urllib.parse import urlparse

import django
from django.conf import settings
from django.db import connection, migrations
from django.db.migrations.state import ProjectState

url = urlparse(os.environ["DATABASE_URL"])
settings.configure(DATABASES={"default": {
    "ENGINE": "django.db.backends.postgresql", "NAME": url.path[1:], "USER": url.username, "HOST": url.hostname, "PORT": url.port,
}})
django.setup()

migration = migrations.Migration("0002_triggerd", "kanban")
migration.operations = [migrations.RunSQL(Path(name).read_text()) for name in sys.argv[1:]]
with connection.schema_editor() as editor:
    migration.apply(ProjectState(), editor)
