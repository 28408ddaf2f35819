from django.urls import path
from .feed import feed

urlpatterns = [path("feed/<str:tenant>", feed)]
