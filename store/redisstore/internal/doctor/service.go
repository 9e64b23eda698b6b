package doctor

import (
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
)

// This file fits remedies to the deployment.

// A service is a managed service that needs advice of its own, or "".
type service string

const (
	elastiCache service = "ElastiCache"
	serverless  service = "ElastiCache Serverless"
	memoryDB    service = "MemoryDB"
)

// serviceOf needs the reply to a plain INFO, because a script may see the server behind a proxy.
func serviceOf(info serverinfo.Fields) service {
	switch {
	case info["run_id"] == "0" && (info.Mode() == "cluster" || info["cluster_enabled"] == "1"):
		return serverless
	case info["os"] == "Amazon ElastiCache":
		return elastiCache
	case info["os"] == "Amazon MemoryDB":
		return memoryDB
	}
	return ""
}

// inConsole is the place of a setting that is made in a managed service's console.
const inConsole = "service"

// fitRemedy says where to apply the result of configSet on servers like s.
func (s *snapshot) fitRemedy(f driver.Finding) driver.Finding {
	if !slices.ContainsFunc(f.Settings, isConfigSet) {
		return f
	}
	var settings []driver.Setting
	for _, setting := range f.Settings {
		if !isConfigSet(setting) || !s.unknown["config"] {
			settings = append(settings, setting)
		}
		if isConfigSet(setting) && s.config["appendfsync"] == "" { // CONFIG is blocked, or has few settings
			settings = append(settings, driver.Setting{Where: inConsole, Line: strings.TrimPrefix(setting.Line, "CONFIG SET ")})
		}
	}
	f.Settings = settings
	if s.service != serverless {
		f.Remedy = s.onEveryServer(f.Remedy)
		return f
	}
	f.Remedy, f.Settings = "No setting of "+string(serverless)+" can be changed. Use a cache with nodes, or MemoryDB.", nil
	return f
}

func isConfigSet(s driver.Setting) bool { return strings.HasPrefix(s.Line, "CONFIG SET ") }

// onEveryServer extends a remedy that introduces settings, which Redis does not replicate.
func (s *snapshot) onEveryServer(remedy string) string {
	if len(s.info.Replicas()) == 0 && !s.inCluster() && !s.watched {
		return remedy
	}
	return strings.TrimRight(remedy, ".:") + ". Do this on every server, replicas included:"
}
