package diag

// Reason says more exactly than its code why an error came about, where a program should do something else about it. Codes
// stay as they are; reasons may be added.
type Reason string

// The reasons of Unavailable.
const (
	DiskFull Reason = "DISK_FULL" // free some space first
	Stopping Reason = "STOPPING"  // another server, or this one after its restart, takes it
	Busy     Reason = "BUSY"      // try again in a second

	NoLeader       Reason = "NO_LEADER"       // a group has no quorum that this node can reach
	Overloaded     Reason = "OVERLOADED"      // nothing was written; send it again after a second
	OutcomeUnknown Reason = "OUTCOME_UNKNOWN" // a write may be in, or a part of it; only one with a key is safe to send again
)

// MemoryFull is a reason of Unavailable: delete data or add memory first.
const MemoryFull Reason = "MEMORY_FULL"

// Frozen is a reason of Unavailable: the base is read-only until an administrator thaws or replaces it.
const Frozen Reason = "FROZEN"

// QuotaExceeded is a reason of Unavailable: delete data of the base, or raise its quota first.
const QuotaExceeded Reason = "QUOTA_EXCEEDED"

// Recovering is a reason of Unavailable: nothing of the request was carried out, so ask another server, or this one later.
const Recovering Reason = "RECOVERING"

// Expired is a reason of Unauthenticated: the credentials were right once.
const Expired Reason = "EXPIRED"

// StaleVersion is a reason of Conflict: the definition that a replacement started from is not the stored one any more.
const StaleVersion Reason = "STALE_VERSION"

// DuplicateKey is a reason of Exists: a row that is inserted has the id of a stored one.
const DuplicateKey Reason = "DUPLICATE_KEY"

// NoTable says that the table of a statement in the dialect postgresql does not exist. Tools probe for tables by its SQLSTATE.
const NoTable Reason = "NO_TABLE"

// NotOnePlan is a reason of an error of binding: the statement may be legal, but shards cannot answer it as one plan.
const NotOnePlan Reason = "NOT_ONE_PLAN"

// The reasons of warnings whose hints are statements.
const (
	ConsentApart  Reason = "CONSENT_APART"   // it makes a source write the consent that a channel reads
	ConsentToCopy Reason = "CONSENT_TO_COPY" // it copies the consents that the source has written elsewhere
)

// RefusedElsewhere is the reason of the warning that a channel would reach people whom another one refuses.
const RefusedElsewhere Reason = "REFUSED_ELSEWHERE"

// Status is how an error is called by each protocol.
type Status struct {
	HTTP     int
	GRPC     uint32 // a code of google.rpc.Code
	SQLState string // as PostgreSQL has them
}

// statuses is the one place that maps errors to protocols.
var statuses = map[Code]Status{
	Syntax:      {400, 3, "42601"},
	Name:        {404, 5, "42704"},
	Type:        {400, 3, "42804"},
	Invalid:     {400, 3, "22023"},
	NotYet:      {501, 12, "0A000"},
	Limit:       {413, 8, "54000"},
	Exists:      {409, 6, "42710"},
	Overflow:    {422, 11, "22003"},
	Conflict:    {409, 10, "40001"},
	Unavailable: {503, 14, "57P03"},
	Canceled:    {408, 1, "57014"},
	Internal:    {500, 13, "XX000"},

	PositionExpired: {410, 11, "72000"},

	Unauthenticated: {401, 16, "28P01"},
	Forbidden:       {403, 7, "42501"},
	RateLimited:     {429, 8, "53400"},
}

// reasons has those that are called otherwise than their code.
var reasons = map[Reason]Status{
	DiskFull:   {507, 8, "53100"},
	MemoryFull: {507, 8, "53200"},
	Stopping:   {503, 14, "57P01"},
	Busy:       {503, 14, "53000"},

	Frozen:         {503, 14, "25006"},
	QuotaExceeded:  {507, 8, "53401"},
	NoLeader:       {503, 14, "57000"},
	Overloaded:     {429, 8, "53300"},
	OutcomeUnknown: {503, 2, CompletionUnknown},
	Expired:        {401, 16, "28000"},
	NoTable:        {404, 5, "42P01"},
	DuplicateKey:   {409, 6, "23505"},
}

// StatusOf returns how protocols call an error with a code and a reason, which may be empty.
func StatusOf(code Code, why Reason) Status {
	if s, ok := reasons[why]; ok {
		return s
	}
	if s, ok := statuses[code]; ok {
		return s
	}
	return statuses[Internal]
}

// Because returns the error with a reason.
func (e *Error) Because(why Reason) *Error {
	e.Reason = why
	return e
}

// The values of Error.SQLState, under PostgreSQL's names.
const (
	CardinalityViolation      = "21000"
	NumericValueOutOfRange    = "22003"
	InvalidDatetimeFormat     = "22007"
	DatetimeFieldOverflow     = "22008"
	DivisionByZero            = "22012"
	InvalidTextRepresentation = "22P02"
	NotNullViolation          = "23502"
	CompletionUnknown         = "40003" // holds in every dialect
	SyntaxError               = "42601"
	DuplicateColumn           = "42701"
	AmbiguousColumn           = "42702"
	UndefinedColumn           = "42703"
	UndefinedFunction         = "42883"
	InvalidColumnReference    = "42P10"
)

// WithSQLState returns the error with the SQLSTATE that it has in the dialect postgresql.
func (e *Error) WithSQLState(state string) *Error {
	e.SQLState = state
	return e
}

// SaysTryAgain says whether programs take the error for a refusal that left nothing behind, and send the request again.
func (e *Error) SaysTryAgain() bool {
	full := e.Reason == DiskFull || e.Reason == MemoryFull || e.Reason == QuotaExceeded
	return e.Code == RateLimited || e.Code == Unavailable && e.Reason != OutcomeUnknown && !full
}

// AfterChanges returns a copy of the error for a request that has taken effect in part, and would do that part twice if it were
// sent again. It no longer says "try again", by its reason or by its hint.
func (e *Error) AfterChanges(hint string) *Error {
	said := *e
	if said.Hint = hint; e.SaysTryAgain() {
		said.Code, said.Reason, said.RetryAfter = Unavailable, OutcomeUnknown, 0
	}
	return &said
}

// NoContact tells a contact that does not exist from another unknown name.
const NoContact Reason = "NO_CONTACT"

// NoTime says that no column gives the events of a load their time.
const NoTime Reason = "NO_TIME"

// BelowMinimum is the reason of the warning that an answer lacks the groups which the caller's minimum hides.
const BelowMinimum Reason = "BELOW_MINIMUM"
