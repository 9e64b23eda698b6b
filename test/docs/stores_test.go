package docs

// Each store's page shows one of these lines, and TestGoBlocks needs them as written there.

import _ "github.com/holdfast-go/holdfast/store/etcdstore"

import _ "github.com/holdfast-go/holdfast/store/k8sstore"

import _ "github.com/holdfast-go/holdfast/store/mongostore"

import _ "github.com/holdfast-go/holdfast/store/mysqlstore"

import _ "github.com/holdfast-go/holdfast/store/postgresstore"

import _ "github.com/holdfast-go/holdfast/store/redisstore"

import _ "github.com/holdfast-go/holdfast/store/s3store"

import _ "github.com/holdfast-go/holdfast/store/sqlitestore"

import _ "github.com/holdfast-go/holdfast/store/zkstore"
