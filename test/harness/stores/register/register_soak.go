//go:build soak

package register

import (
	_ "github.com/holdfast-go/holdfast/store/k8sstore"
	_ "github.com/holdfast-go/holdfast/store/mongostore"
	_ "github.com/holdfast-go/holdfast/store/s3store"
)
