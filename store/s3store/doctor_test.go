package s3store

import (
	"net/http"
	"testing"
)

func TestVersioningIsUncheckedIfTheRulesTimeOut(t *testing.T) {
	versioned := answering("versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
	late := failing("GET", "lifecycle", http.StatusGatewayTimeout, "GatewayTimeout")
	f := startFake(t, func(w http.ResponseWriter, r *http.Request) bool { return versioned(w, r) || late(w, r) })
	wantFindings(t, backendAt(t, f.url()), "lifecycle=unchecked versioning=unchecked")
}
