# `docker compose up --wait` gives a cluster at 127.0.0.1:7100 for the host, and at redis:7000 for other services.
services:
  redis:
    build: .
    environment:
      # The published ports are 100 above the container's, because AirPlay holds port 7000 on macOS.
      SEXTET_PUBLIC_HOST: "127.0.0.1:+100"
      SEXTET_METRICS_PORT: "9121"
    ports:
      # There is no password, so the ports are published on loopback only.
      - "127.0.0.1:7100-7105:7000-7005"
      - "127.0.0.1:9121-9126:9121-9126"
    volumes:
      - data:/data

volumes:
  data:
