module github.com/holdfast-go/holdfast/store/mysqlstore

go 1.27.0

require (
	github.com/go-sql-driver/mysql v1.11.0
	github.com/holdfast-go/holdfast v0.0.0-00010101000000-000000000000
)

require (
	filippo.io/edwards25519 v1.2.0 // indirect
	golang.org/x/sync v0.25.0 // indirect
	golang.org/x/sys v0.51.0 // indirect
	golang.org/x/text v0.45.0 // indirect
)

replace github.com/holdfast-go/holdfast => ../..
