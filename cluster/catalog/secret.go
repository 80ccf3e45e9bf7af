package catalog

import (
	"maps"
	"time"

	"github.com/musterdb/muster/query/diag"
)

// maxOldSecrets bounds the signatures of a request.
const maxOldSecrets = 4

// Rotation gives a trigger a new secret. The earlier ones go on signing from At until Until (ms) at the latest.
type Rotation struct {
	Secret string `json:"secret"`
	At     int64  `json:"at"`
	Until  int64  `json:"until"`
}

// rotate keeps every secret whose overlap has not ended: a receiver may still have the first one if the answer to a rotation was lost.
func (t *Trigger) rotate(r *Rotation) error {
	if r == nil {
		return diag.New(diag.Internal, diag.Span{}, "a rotation needs a secret")
	}
	old := map[string]int64{t.Secret: r.Until}
	for secret, until := range t.OldSecrets {
		old[secret] = min(until, r.Until)
	}
	maps.DeleteFunc(old, func(secret string, until int64) bool { return secret == r.Secret || until <= r.At })
	if len(old) > maxOldSecrets {
		return diag.New(diag.Limit, diag.Span{}, "%d old secrets of the trigger %q still sign, and no more may", maxOldSecrets, t.Name).
			WithHint("wait until an overlap has ended, or end them all with OVERLAP 0s")
	}
	t.Secret, t.OldSecrets = r.Secret, old
	return nil
}

// OverlapEnds returns until when each of the trigger's old secrets signs.
func (t *Trigger) OverlapEnds() map[string]time.Time {
	ends := make(map[string]time.Time, len(t.OldSecrets))
	for secret, until := range t.OldSecrets {
		ends[secret] = time.UnixMilli(until)
	}
	return ends
}
