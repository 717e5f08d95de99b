# A six-node cluster in one container. See docs/operate/CONTAINERS.md.
FROM node:22-slim AS build
WORKDIR /src
COPY . .
RUN npm ci --ignore-scripts && npm pack

FROM node:22-slim
COPY --from=build /src/sextet-*.tgz /tmp/
RUN npm install --global /tmp/sextet-*.tgz && rm /tmp/sextet-*.tgz && install -d -o node -g node /data
USER node
WORKDIR /data
VOLUME /data
ENV SEXTET_DIR=/data/cluster
ENV SEXTET_BIND=0.0.0.0
ENV SEXTET_PUBLIC_HOST=127.0.0.1
EXPOSE 7000-7005
HEALTHCHECK --interval=5s --start-period=30s CMD ["sextet", "status"]
ENTRYPOINT ["sextet"]
CMD ["up"]
