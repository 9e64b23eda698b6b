# A release replaces this stage with the files of its archives.
FROM golang:1.27 AS build
ARG TARGETARCH
WORKDIR /src
COPY . .
RUN --mount=type=cache,target=/go/pkg/mod \
    CGO_ENABLED=0 go build -trimpath -ldflags='-s -w' -o /release/$TARGETARCH/holdfast ./cmd/holdfast && cp LICENSE /release/$TARGETARCH/

# Jobs need a shell and time zones, and TLS needs root certificates.
FROM alpine:3
# A new volume takes its owner from the folder on which it is mounted.
RUN apk add --no-cache ca-certificates tzdata && adduser -D -u 10001 holdfast && mkdir /data && chown 10001 /data
ARG TARGETARCH
COPY --from=build /release/$TARGETARCH/holdfast /usr/local/bin/holdfast
COPY --from=build /release/$TARGETARCH/*LICENSE* /usr/share/doc/holdfast/
USER 10001
WORKDIR /home/holdfast
ENTRYPOINT ["holdfast"]
