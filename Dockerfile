FROM golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -ldflags='-s -w' -o /holdfast ./cmd/holdfast

# Jobs need a shell and time zones, and TLS needs root certificates.
FROM alpine:3
# A new volume takes its owner from the folder on which it is mounted.
RUN apk add --no-cache ca-certificates tzdata && adduser -D -u 10001 holdfast && mkdir /data && chown 10001 /data
COPY --from=build /holdfast /usr/local/bin/holdfast
USER 10001
WORKDIR /home/holdfast
ENTRYPOINT ["holdfast"]
