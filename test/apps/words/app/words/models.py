from django.db import models


class Text(models.Model):
    body = models.TextField()
    word_count = models.IntegerField(null=True)


def count_words(text_id):
    """Runs in the worker."""
    text = Text.objects.get(id=text_id)
    text.word_count = len(text.body.split())
    text.save()
    print(f"counted {text.word_count} words")
