// Package bridge passes unexported parts of package redisstore to package testhook.
package bridge

// These functions are set by package redisstore.
var Connect, OpenStore, MakeRecordDue, QueuedCalls, AgeMasterState, PauseRegistry, AgeLastReply, ScriptSHAs any
