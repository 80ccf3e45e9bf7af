package ast

// ShowHistory is SHOW HISTORY OF SEGMENT name [LIMIT days].
type ShowHistory struct {
	Segment Ident
	Limit   *Literal `ast:"optional"`
}

func (*ShowHistory) stmt() {}
