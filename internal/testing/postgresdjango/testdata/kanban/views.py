"""The application's own pages. The test takes automation.py from the guide."""
from django.db import transaction
from django.http import HttpResponse
from django.shortcuts import get_object_or_404
from django.utils.html import format_html_join
from django.views.decorators.csrf import csrf_exempt
from .automation import act_as, select
from .models import Person, Task, Team


def sign_in(get_response):
    """The header X-User stands in for a session."""
    def middleware(request):
        request.user = Person.objects.filter(id=request.headers.get("X-User")).first()
        return get_response(request)
    return middleware


def team_page(request, team_id):
    team = get_object_or_404(Team, id=team_id, people=request.user)
    problems = select("select summary from triggerd.member_problems(%s)", str(team.id))
    return HttpResponse(format_html_join("", '<p class="banner">{}</p>', zip(problems)))


@csrf_exempt  # the test's forms have no token
@transaction.atomic
def move(request, task_id):
    act_as(request.user)
    Task.objects.filter(id=task_id).update(list=request.POST["list"])
    return HttpResponse()
