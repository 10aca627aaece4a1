from django.core.management.base import BaseCommand, CommandError

from words.models import Text


class Command(BaseCommand):
    help = "Stores texts, and stops at the first empty one."

    def add_arguments(self, parser):
        parser.add_argument("bodies", nargs="+")

    def handle(self, bodies, **options):
        for body in bodies:
            if not body:
                raise CommandError("a text is empty", returncode=3)
            Text.objects.create(body=body, word_count=len(body.split()))
            self.stdout.write(f"imported {body}")
