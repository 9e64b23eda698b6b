// Package mongostore keeps locks in MongoDB 4.4 or later. Importing it registers the URLs
//
//	mongodb://[USER[:PASSWORD]@]HOST[:PORT][,HOST[:PORT]...][/DATABASE][?PARAMETERS]
//	mongodb+srv://[USER[:PASSWORD]@]NAME[/DATABASE][?PARAMETERS]
//
// The parameters are those of MongoDB's drivers, and collection, timeout, password_file,
// tls_ca, tls_cert, tls_key, tls_server_name and tls_insecure. See docs/stores/mongodb.md.
//
// Writes wait for a majority and reads are linearizable, whatever the URL or the client says.
//
// # Parameters
//
// The parameter tls or ssl turns TLS on or off. It is on with mongodb+srv or a TLS file. tlsCAFile,
// tlsCertificateKeyFile, tlsInsecure and tlsAllowInvalidCertificates are the same as the tls_
// parameters.
//
// These work as in the Go driver: replicaSet, directConnection, loadBalanced, authMechanism,
// authMechanismProperties, appName, compressors, connectTimeoutMS, heartbeatFrequencyMS,
// maxIdleTimeMS, srvMaxHosts and srvServiceName.
//
// The parameters w, journal, readPreference and readConcernLevel have no effect, and a write waits
// until a majority has it on disk. Other timeouts, retries and pool sizes have no effect either, so
// use timeout.
//
// For a Unix socket, an encrypted key or OCSP checks, use [New]. Waiting occupies up to two
// connections of your client's pool. Locks ignore your collation.
//
// # Limits
//
// For a shorter TTL than "holdfast doctor" gives for a replica set, lower electionTimeoutMillis and
// heartbeatTimeoutSecs.
//
// MONGODB-AWS reads neither EKS Pod Identity nor the profiles in ~/.aws, because the Go driver does
// not.
//
// A client that waits for several names at once receives the changes of the whole collection. Give
// busy, unrelated applications their own collections.
//
// To find a lock's document, use "db.holdfast_locks.find({name: "backup"})". Its _id contains a
// hash of the name.
package mongostore
