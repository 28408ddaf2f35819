from django.urls import path
from . import automation, views

urlpatterns = [
    path("tasks/<int:task_id>", views.move),
    path("teams/<int:team_id>", views.team_page),
    path("teams/<int:team_id>/automations", automation.automations),
    path("triggerd", automation.handler),
]
