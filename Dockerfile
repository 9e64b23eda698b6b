FROM --platform=$BUILDPLATFORM golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG TARGETARCH
RUN CGO_ENABLED=0 GOARCH=$TARGETARCH go build -trimpath -ldflags='-s -w' -o /holdfast ./cmd/holdfast

# Jobs need a shell and time zones, and TLS needs root certificates.
FROM alpine:3
RUN apk add --no-cache ca-certificates tzdata && adduser -D -u 10001 holdfast
COPY --from=build /holdfast /usr/local/bin/holdfast
USER 10001
WORKDIR /home/holdfast
ENTRYPOINT ["holdfast"]
