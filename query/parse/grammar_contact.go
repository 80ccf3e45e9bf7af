package parse

// The productions about a contact as a whole: its segments, and its rank among others. grammar_condition.go explains the notation.

// inSegmentRule: IN SEGMENT vip FOR 6mo, IN ANY SEGMENT (a, b).
type inSegmentRule struct {
	extent
	Segment  segmentRefRule   `parser:"'IN' ( 'SEGMENT' @@"`
	AsOf     *sumLeaf         `parser:"  ( (?= 'AS' 'OF' ) 'AS' 'OF' @@"`
	For      *lengthLeaf      `parser:"  | 'FOR' @@ )?"`
	Any      bool             `parser:"| @'ANY' 'SEGMENT'"`
	Open     *token           `parser:"  @'('"`
	Segments *segmentRefsLeaf `parser:"  @@ ')' )"`
}

// segmentRefRule names a segment, or a part of a waterfall: rfm.champion.
type segmentRefRule struct {
	extent
	Name *token `parser:"@( Ident | Quoted )"`
	Part *token `parser:"( '.' @( Ident | Quoted ) )?"`
}

// transitionRule: ENTERED SEGMENT vip WITHIN 7d.
type transitionRule struct {
	extent
	Verb    keywords       `parser:"@( 'ENTERED' | 'LEFT' )"`
	Segment segmentRefRule `parser:"'SEGMENT' @@"`
	Window  *windowRule    `parser:"@@"`
}

// knownRule: KNOWN FOR 30d.
type knownRule struct {
	extent
	Length lengthLeaf `parser:"'KNOWN' 'FOR' @@"`
}

// reachableRule: REACHABLE BY email.
type reachableRule struct {
	extent
	Channel *token `parser:"'REACHABLE' 'BY' @( Ident | Quoted )"`
}

// rankRule: IN TOP 5 PERCENT BY ltv AMONG country = 'PL'.
type rankRule struct {
	extent
	Bottom  bool        `parser:"'IN' ( 'TOP' | @'BOTTOM' )"`
	Number  *token      `parser:"@( Int | Decimal | Float )"`
	Percent bool        `parser:"@( 'PERCENT' | '%' )?"`
	By      *sumLeaf    `parser:"'BY' @@"`
	Among   *nestedTerm `parser:"( 'AMONG' @@ )?"`
}

// ntileArgumentsRule follows ntile: (4, ltv DESC AMONG orders > 0).
type ntileArgumentsRule struct {
	extent
	Parts *token           `parser:"'(' @Int"`
	Value *sumLeaf         `parser:"',' @@"`
	Desc  bool             `parser:"( 'ASC' | @'DESC' )?"`
	Among *nestedCondition `parser:"( 'AMONG' @@ )? ')'"`
}

// populationArgumentsRule follows POPULATION: (avg, ltv AMONG orders > 0).
type populationArgumentsRule struct {
	extent
	Function *token           `parser:"'(' @( Ident | Quoted )"`
	Value    *sumLeaf         `parser:"',' @@"`
	Among    *nestedCondition `parser:"( 'AMONG' @@ )? ')'"`
}

// sameRule: ANY OF SAME account_id (DID visit).
type sameRule struct {
	extent
	Quantifier keywords   `parser:"@( 'ANY' | 'NONE' | 'ALL' )"`
	Group      ofSameRule `parser:"@@"`
}

// countOfSameRule is a value: COUNT OF SAME account_id (DID visit).
type countOfSameRule struct {
	extent
	Group ofSameRule `parser:"'COUNT' @@"`
}

type ofSameRule struct {
	Attribute *attributeLeaf  `parser:"'OF' 'SAME' @@"`
	Open      *token          `parser:"@'('"`
	Condition nestedCondition `parser:"@@"`
	Closed    bool            `parser:"@')'"`
}
