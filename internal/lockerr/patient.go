package lockerr

import (
	"context"
	"time"
)

type patientKey struct{}

// Patient marks ctx as that of a renewal whose reply counts until the lease's deadline. No
// shorter limit applies to its requests.
func Patient(ctx context.Context) context.Context { return context.WithValue(ctx, patientKey{}, true) }

// IsPatient reports whether ctx derives from a result of Patient.
func IsPatient(ctx context.Context) bool { return ctx.Value(patientKey{}) != nil }

// maxPatientStep is more than a renewal has with the default TTL.
const maxPatientStep = 20 * time.Second

// StepLimit returns the limit for a step that cancellation may not reach, such as connecting.
func StepLimit(ctx context.Context, usual time.Duration) time.Duration {
	if IsPatient(ctx) {
		return max(usual, maxPatientStep)
	}
	return usual
}
