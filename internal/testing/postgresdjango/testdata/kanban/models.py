"""The tables of the guide's example."""
from django.db import models


class Person(models.Model):
    name = models.TextField()
    is_authenticated = True

    class Meta:
        db_table = "person"


class Team(models.Model):
    name = models.TextField()
    zone = models.TextField(default="UTC")
    people = models.ManyToManyField(Person, db_table="member")
    admins = models.ManyToManyField(Person, db_table="team_admin", related_name="+")

    class Meta:
        db_table = "team"


class Board(models.Model):
    team = models.ForeignKey(Team, models.CASCADE)
    title = models.TextField()
    archived = models.BooleanField(default=False)

    class Meta:
        db_table = "board"


class List(models.Model):
    board = models.ForeignKey(Board, models.CASCADE)
    name = models.TextField()
    position = models.IntegerField(default=0)
    is_done = models.BooleanField(default=False)

    class Meta:
        db_table = "list"


class Label(models.Model):
    board = models.ForeignKey(Board, models.CASCADE)
    name = models.TextField()

    class Meta:
        db_table = "label"


class Task(models.Model):
    list = models.ForeignKey(List, models.CASCADE)
    position = models.IntegerField(default=0)
    title = models.CharField(max_length=200)
    description = models.TextField(default="")
    assignee = models.ForeignKey(Person, models.SET_NULL, null=True)
    labels = models.ManyToManyField(Label, db_table="task_label")
    due_at = models.DateTimeField(null=True)
    archived = models.BooleanField(default=False)
    created_at = models.DateTimeField(auto_now_add=True)
    updated_at = models.DateTimeField(auto_now=True)

    class Meta:
        db_table = "task"


class Comment(models.Model):
    task = models.ForeignKey(Task, models.CASCADE)
    author = models.ForeignKey(Person, models.SET_NULL, null=True)
    body = models.TextField()

    class Meta:
        db_table = "comment"
