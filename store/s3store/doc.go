// Package s3store keeps locks in a bucket of Amazon S3, or of a compatible server that has
// conditional writes. Importing it registers the URL
//
//	s3://[ACCESS_KEY[:SECRET_KEY]@]BUCKET[/PREFIX][?PARAMETERS]
//
// docs/stores/s3.md lists the parameters. What the URL leaves out comes from the usual AWS
// variables, files and roles. The AWS SDK reads the config and credentials files itself, so they
// must be regular files in UTF-8, without a byte order mark.
//
// # Parameters
//
// The parameters acl, storage_class, tagging and request_payer work as in "aws s3api put-object".
// Write %26 between tags.
//
// A URL such as s3://b/app?endpoint=https://b.s3.example.com can lock but not list, and is
// refused if it is recognized. To reach the same locks with only the server as the endpoint, use s3://b/b/app.
//
// If a source of credentials is failing, "holdfast cron" keeps retrying, and other commands retry
// for as long as --wait allows.
//
// # Permissions
//
// With [PolicyOptions].Locks, "holdfast cron" needs the names GROUP/NAME and
// holdfast:job:GROUP/NAME for each job, and holdfast:group:GROUP once. Without the holdfast:job:
// name, the job's registration, manual runs and failures are not recorded, and the account cannot
// pause the job. Without the holdfast:group: name, the replicas are not listed.
// "holdfast jobs --run" also needs holdfast:run:GROUP/NAME and holdfast:inbox:GROUP.
//
// Every client needs s3:ListBucket, because Amazon S3 otherwise denies the read of a key that does
// not exist yet. s3:ListBucket and s3:GetObject are enough for "ls", "show" and leader.
//
// If the bucket's policy demands an encryption header, set sse or sse_kms_key_id. With your own KMS
// key, clients also need kms:GenerateDataKey and kms:Decrypt on it. A user's policy from "init
// --print" has both if the URL names the key.
//
// # Servers
//
// MinIO and Ceph ignore the condition of a deletion. Holdfast detects that and deletes no records
// there, so each name keeps a small object.
//
// Ceph 16 cannot keep locks in a bucket with versioning.
//
// SeaweedFS answers the losers of concurrent writes only after 2 s or much more. Keep TTLs at 30 s
// or more, and contenders few. Version 4.16 is reported to let several writers win.
//
// A service that allows one write a second to an object, as Cloudflare R2 does, suits only locks
// that are held for long and have few waiters.
package s3store
