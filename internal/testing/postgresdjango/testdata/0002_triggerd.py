"""The test copies this file into the migrations, once Django has generated the first one."""
from pathlib import Path
from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("kanban", "0001_initial")]
    operations = [
        migrations.RunSQL(Path(name).read_text(), migrations.RunSQL.noop) for name in ("migration.sql", "define.sql", "watch.sql", "offer.sql")
    ]
