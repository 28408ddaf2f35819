import os
from urllib.parse import urlparse

database = urlparse(os.environ["DATABASE_URL"])
DATABASES = {"default": {
    "ENGINE": "django.db.backends.postgresql", "NAME": database.path[1:], "USER": database.username,
    "HOST": database.hostname, "PORT": database.port, "DISABLE_SERVER_SIDE_CURSORS": True,
}}
ALLOWED_HOSTS = ["127.0.0.1"]
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
INSTALLED_APPS = ["kanban"]
LOGGING = {"version": 1, "handlers": {"stderr": {"class": "logging.StreamHandler"}}, "root": {"handlers": ["stderr"]}}
MIDDLEWARE = ["django.middleware.csrf.CsrfViewMiddleware", "kanban.views.sign_in"]
ROOT_URLCONF = "kanban.urls"
SECRET_KEY = "only for tests"
USE_TZ = True
