"""urls.py - GET / lists the latest orders, and a POST with "item" adds one."""
from django.http import HttpResponse, JsonResponse
from django.urls import path

from .models import Order
from .tasks import confirm


def orders(request):
    if request.method == "POST":
        order = Order.objects.create(item=request.POST.get("item", ""))
        confirm.delay(order.id)
        return JsonResponse({"id": order.id}, status=201)
    return JsonResponse({"orders": list(Order.objects.order_by("-id").values()[:100])})


def health(request):
    """Does not query the database, because restarting web cannot fix a database outage."""
    return HttpResponse("ok")


urlpatterns = [path("", orders), path("health", health)]
