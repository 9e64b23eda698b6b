package cli

// The command can open each store that this file imports. Everything else that it must know
// about a store is in the table of package storeurl. The imports are here so that the tests
// of the packages below do not each link all clients.
import (
	_ "github.com/holdfast-go/holdfast/store/etcdstore"
	_ "github.com/holdfast-go/holdfast/store/k8sstore"
	_ "github.com/holdfast-go/holdfast/store/memstore"
	_ "github.com/holdfast-go/holdfast/store/mongostore"
	_ "github.com/holdfast-go/holdfast/store/mysqlstore"
	_ "github.com/holdfast-go/holdfast/store/postgresstore"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
	_ "github.com/holdfast-go/holdfast/store/s3store"
	_ "github.com/holdfast-go/holdfast/store/sqlitestore"
	_ "github.com/holdfast-go/holdfast/store/zkstore"
)
