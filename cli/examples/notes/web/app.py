"""A public notebook: Flask and PostgreSQL. Browsers get HTML, and curl gets plain text."""
from contextlib import closing
from functools import cache
from pathlib import Path

import psycopg2
from flask import Flask, abort, redirect, render_template, request

TITLE = "My notes"
NOTE_LENGTH_MAX = 200
NOTES_SHOWN_MAX = 100
PLAIN_TEXT = {"Content-Type": "text/plain; charset=utf-8"}

app = Flask(__name__)
app.config["MAX_CONTENT_LENGTH"] = 16 * 1024


def query(statement, *values):
    password = Path("/run/secrets/db-password").read_text().strip()
    # Cluster DNS resolves "db", the name of the service, on every node.
    with closing(psycopg2.connect(host="db", user="postgres", password=password, connect_timeout=3)) as connection:
        with connection, connection.cursor() as cursor:
            cursor.execute(statement, values)
            return cursor.fetchall() if cursor.description else None


@cache
def create_table():
    # The lock serializes replicas that get their first requests at the same time.
    query("SELECT pg_advisory_xact_lock(1); CREATE TABLE IF NOT EXISTS notes (id serial PRIMARY KEY, text text NOT NULL)")


def wants_html():
    return request.accept_mimetypes.best_match(["text/plain", "text/html"]) == "text/html"


@app.get("/")
def list_notes():
    create_table()
    notes = [text for (text,) in query("SELECT text FROM notes ORDER BY id DESC LIMIT %s", NOTES_SHOWN_MAX)]
    if wants_html():
        return render_template("notes.html", title=TITLE, notes=notes, length_max=NOTE_LENGTH_MAX)
    return f"{TITLE}\n" + "".join(f"- {note}\n" for note in notes), PLAIN_TEXT


@app.post("/")
def add_note():
    text = request.form["text"].strip()
    if not 0 < len(text) <= NOTE_LENGTH_MAX or not text.isprintable():
        abort(400, f"A note is one line of 1 to {NOTE_LENGTH_MAX} characters.")
    create_table()
    query("INSERT INTO notes (text) VALUES (%s)", text)
    return redirect("/", 303) if wants_html() else ("Saved.\n", 201, PLAIN_TEXT)


@app.errorhandler(psycopg2.OperationalError)
def database_unavailable(error):
    app.logger.error("database: %s", error)
    return "The database is unavailable.\n", 503, PLAIN_TEXT


@app.get("/health")
def health():
    # It does not query the database, so that the site can still explain an outage.
    return "ok\n"
