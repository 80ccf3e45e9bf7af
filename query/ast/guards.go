package ast

// Guards are the options of CREATE TRIGGER that hold transitions back. Each is nil where it is left out.
type Guards struct {
	Causes  []Ident  `ast:"optional"`
	After   *Literal `ast:"optional"`
	Expires *Literal `ast:"optional"`
	Once    *Literal `ast:"optional"` // TRUE or FALSE
	Every   *Literal `ast:"optional"`
	Hours   *Literal `ast:"optional"` // a text
	Zone    *Name    `ast:"optional"` // an attribute
	Rate    *Quota   `ast:"optional"`
	Brake   *Quota   `ast:"optional"`
	Cap     *Quota   `ast:"optional"`
	Channel *Ident   `ast:"optional"`

	CapOf  *Ident `ast:"optional"` // the event type that Cap counts
	Record *Ident `ast:"optional"` // the event type as which each mail is stored

	Holdout       *Literal `ast:"optional"` // percent
	RecordHoldout *Ident   `ast:"optional"`
}

// Quota is count PER duration. A cap may take the count from an attribute; then Count, if it is given, stands for a null.
type Quota struct {
	Count *Literal `ast:"optional"`
	Per   *Literal

	Attribute *Name `ast:"optional"`
}

// ShowHeld is SHOW HELD OF TRIGGER name | CONTACT 'id'.
type ShowHeld struct {
	Trigger Ident `ast:"optional"` // empty with Contact
	Contact Expr  `ast:"optional"`
}

func (*ShowHeld) stmt() {}
