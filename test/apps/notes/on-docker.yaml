# Without Tutti there is no reverse proxy, so the reference run publishes the port.
services:
  web:
    ports: ["8000:8000"]
