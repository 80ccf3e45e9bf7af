package guard

import (
	"math"

	"github.com/musterdb/muster/cluster/catalog/guardrules"
)

// These types are declared below the catalog, which stores them. Package guardrules describes them.
type (
	Rules       = guardrules.Rules
	Quota       = guardrules.Quota
	Hours       = guardrules.Hours
	Window      = guardrules.Window
	Bucket      = guardrules.Bucket
	Burst       = guardrules.Burst
	Key         = guardrules.Key
	Transition  = guardrules.Transition
	Arrival     = guardrules.Arrival
	ArrivalKind = guardrules.ArrivalKind
)

// The kinds of arrivals.
const (
	Wanted     = guardrules.Wanted
	Unwanted   = guardrules.Unwanted
	OtherCause = guardrules.OtherCause
	NoDue      = guardrules.NoDue
)

// Values of Transition.Row that are no rows.
const (
	// AnyRow stands for the contact that has the id when the transition arrives.
	AnyRow = guardrules.AnyRow
	// noRow marks a contact who was deleted before the transition arrived.
	noRow = math.MaxUint32
)
