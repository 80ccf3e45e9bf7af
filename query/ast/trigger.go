package ast

// Direction says which transitions a trigger sends.
type Direction uint8

// The directions.
const (
	BothDirections Direction = iota
	OnlyEntered
	OnlyLeft
)

// String returns the direction as it is written; nothing for both.
func (d Direction) String() string { return [...]string{"", "ENTERED", "LEFT"}[d] }

// TriggerOptions are the options of CREATE TRIGGER, in lower case.
var TriggerOptions = []string{
	"fields", "batch", "retry", "secret", "headers", "park_errors",
	"causes", "after", "expires", "once", "every", "hours", "zone", "rate", "brake", "cap", "channel",
	"record", "holdout", "record_holdout",
	"tls", "ca", "sasl", "user", "password",
	"method", "path", "body", "accept", "left_method", "left_path", "left_body", "left_accept",
}

// RequestOptions are those of TriggerOptions that give a trigger's requests a form of their own.
var RequestOptions = []string{"method", "path", "body", "accept", "left_method", "left_path", "left_body", "left_accept"}

// CreateTrigger is CREATE [OR REPLACE] TRIGGER name ON SEGMENT name [ENTERED | LEFT] POST | PRODUCE 'url' [WITH (options)].
// A TriggerEvent may stand in the place of the segment and the direction.
type CreateTrigger struct {
	Name      Ident
	Replace   bool
	Segment   Ident `ast:"optional"` // empty with Event
	Direction Direction
	URL       Expr `ast:"optional"` // as Secret a text literal or a parameter; nil for the receiver of its channel

	// The options; nil where they are left out.
	Fields []Name   `ast:"optional"`
	Batch  *Literal `ast:"optional"`
	Retry  *Literal `ast:"optional"`
	Secret Expr     `ast:"optional"`

	IfNotExists bool

	Items   []Item   `ast:"optional"` // the fields instead of Fields, if one of them is more than a name
	Headers []Header `ast:"optional"`
	Guards  *Guards  `ast:"optional"`

	Produce  bool      // to a topic of Kafka
	Settings []Setting `ast:"optional"` // BrokerOptions

	Request []Setting `ast:"optional"` // RequestOptions
	DryRun  bool

	Event *TriggerEvent `ast:"optional"` // instead of Segment and Direction

	ParkErrors *Literal `ast:"optional"` // TRUE or FALSE

	Steps     []FlowStep `ast:"optional"` // those after the first, which is the trigger itself
	Paused    *Literal   `ast:"optional"` // TRUE or FALSE
	IfVersion Expr       `ast:"optional"`

	ConsentScope Expr `ast:"optional"` // only in the result of CreateChannel.Trigger
}

// TriggerStatementOptions may stand among a trigger's options, and are no part of its definition.
var TriggerStatementOptions = []string{"paused", OptionIfVersion}

// UnsetSteps stands in UNSET for the later steps of a flow.
const UnsetSteps = "steps"

// StepOptions are the options of a later step of a flow.
var StepOptions = []string{"channel"}

// FlowStep is THEN AFTER duration [WHERE (condition)] [WITH (channel = name)].
type FlowStep struct {
	After   *Literal
	Where   Expr   `ast:"optional"`
	Channel *Ident `ast:"optional"` // nil for that of the trigger
}

func (e *expressions) flowSteps(steps []FlowStep) {
	for _, step := range steps {
		e.add(step.Where)
	}
}

// TriggerEvent is ON EVENT name [AS name] [AFTER value] [WHERE condition]. Its expressions are those of a statement over the event type.
type TriggerEvent struct {
	Name  Ident
	As    *Ident `ast:"optional"`
	After Expr   `ast:"optional"` // a duration from the event's time on, or an instant
	Where Expr   `ast:"optional"`
}

// TriggerAction is what a statement does to a trigger that exists.
type TriggerAction uint8

// The actions.
const (
	PauseTrigger TriggerAction = iota
	ResumeTrigger
	DropTrigger
	ResendParked
	DropParked
	RotateSecret
)

// String returns the words before TRIGGER.
func (a TriggerAction) String() string {
	return [...]string{"PAUSE", "RESUME", "DROP", "RESEND PARKED OF", "DROP PARKED OF", "ROTATE SECRET OF"}[a]
}

// ControlTrigger is PAUSE | DROP | RESEND PARKED OF | DROP PARKED OF TRIGGER name, RESUME TRIGGER name
// [FROM 'position' | FROM START | FROM NOW] [SKIP BEFORE instant], or ROTATE SECRET OF TRIGGER name [TO 'secret'] [OVERLAP duration].
type ControlTrigger struct {
	Action     TriggerAction
	Name       Ident
	Start      bool
	From       Expr `ast:"optional"` // as Secret a text literal or a parameter
	Now        bool
	SkipBefore Expr `ast:"optional"`

	Secret  Expr     `ast:"optional"`
	Overlap *Literal `ast:"optional"`

	IfExists bool // of DropTrigger
}

// ShowParked is SHOW PARKED OF TRIGGER name.
type ShowParked struct{ Trigger Ident }

func (*CreateTrigger) stmt()  {}
func (*ControlTrigger) stmt() {}
func (*ShowParked) stmt()     {}
