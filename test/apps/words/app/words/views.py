import django_rq
from django.conf import settings
from django.contrib.auth.decorators import login_required
from django.contrib.auth.views import LoginView
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.urls import path

from .models import Text, count_words


@login_required
def texts(request):
    if request.method == "POST":
        django_rq.enqueue(count_words, Text.objects.create(body=request.POST["body"]).id)
        return redirect(request.build_absolute_uri("/"))
    values = {"banner": settings.BANNER, "request": request, "texts": Text.objects.order_by("id")}
    return render(request, "texts.html", values)


def health(request):
    return HttpResponse(f"{Text.objects.count()} texts")


urlpatterns = [path("", texts), path("login", LoginView.as_view()), path("health", health)]
