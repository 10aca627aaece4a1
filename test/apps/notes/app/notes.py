"""A notebook with a login. An ordinary Flask application that knows nothing of Tutti."""
import os
import secrets
from contextlib import closing

import psycopg2
from flask import Flask, abort, redirect, render_template, request, session, url_for

app = Flask(__name__)
app.secret_key = os.environ["SECRET_KEY"]
app.config["SESSION_COOKIE_SAMESITE"] = "Lax"


def query(statement, *values):
    with closing(psycopg2.connect(os.environ["DATABASE_URL"])) as connection:
        with connection, connection.cursor() as cursor:
            cursor.execute(statement, values)
            return cursor.fetchall() if cursor.description else None


query("CREATE TABLE IF NOT EXISTS notes (id serial PRIMARY KEY, author text NOT NULL, body text NOT NULL)")


@app.before_request
def check_csrf_token():
    if request.method == "POST" and request.form.get("csrf") != session.get("csrf", False):
        abort(400, "The CSRF token does not match the session.")


@app.context_processor
def page_values():
    return {"csrf": session.setdefault("csrf", secrets.token_hex())}


@app.route("/login", methods=["GET", "POST"])
def login():
    if request.method == "GET":
        response = app.make_response(render_template("login.html"))
        # Like most sites, this one has a second cookie beside its session.
        response.set_cookie("theme", "dark", secure=request.is_secure)
        return response
    if not secrets.compare_digest(request.form["password"], os.environ["ADMIN_PASSWORD"]):
        abort(403)
    session["user"] = request.form["user"]
    return redirect(url_for("notes", _external=True))


@app.route("/", methods=["GET", "POST"])
def notes():
    if "user" not in session:
        return redirect(url_for("login", _external=True))
    if request.method == "POST":
        query("INSERT INTO notes (author, body) VALUES (%s, %s)", session["user"], request.form["body"])
        return redirect(url_for("notes", _external=True))
    return render_template("notes.html", notes=query("SELECT author, body FROM notes ORDER BY id"))


@app.get("/health")
def health():
    query("SELECT 1")
    return "ok"
