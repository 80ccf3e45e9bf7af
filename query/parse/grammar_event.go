package parse

// The productions of conditions on events and objects. grammar_condition.go explains the notation.

// didRule: DID purchase[amount > 50] AT LEAST 2 TIMES WITHIN 90d.
type didRule struct {
	extent
	Verb      keywords       `parser:"@( 'DID' 'NOT'? | 'NEVER' 'DID' )"`
	Sequence  *stepsRule     `parser:"( (?= 'SEQUENCE' '(' ) 'SEQUENCE' @@"`
	Events    selectorRule   `parser:"| @@"`
	LastOf    *lastOfRule    `parser:"  ( @@"`
	Modifiers []modifierRule `parser:"  | @@+"`
	Without   *withoutRule   `parser:"    @@? | @@ )? )"`
}

// modifierRule follows the selector of DID. The three kinds come in any order, each at most once.
type modifierRule struct {
	IfFew     belowRepetitionLimit `parser:"(?= @@ )"`
	Window    *windowRule          `parser:"( @@"`
	Frequency *frequencyRule       `parser:"| @@"`
	Alias     *aliasRule           `parser:"| (?! 'AS' 'OF' ) @@ )"`
}

// aliasRule: AS sent.
type aliasRule struct {
	As   *token `parser:"@'AS'"`
	Name *token `parser:"@( Ident | Quoted )"`
}

// withoutRule: WITHOUT open[message_id = sent.message_id].
type withoutRule struct {
	extent
	Events selectorRule `parser:"'WITHOUT' @@"`
	Window *windowRule  `parser:"@@?"`
}

// frequencyRule: AT LEAST 3 TIMES, TWICE, BETWEEN 2 AND 5 TIMES, ON AT LEAST 5 DAYS.
// ON ERROR and ON CONFLICT belong to the statement.
type frequencyRule struct {
	extent
	Bound     boundRule `parser:"  @@"`
	Times     *token    `parser:"  ( @Int ( 'TIMES' | 'TIME' )"`
	Word      keywords  `parser:"  | @( 'ONCE' | 'TWICE' ) )"`
	Exactly   keywords  `parser:"| @( 'ONCE' | 'TWICE' )"`
	Between   bool      `parser:"| @'BETWEEN'"`
	Low       *token    `parser:"  @Int"`
	High      *token    `parser:"  'AND' @Int ( 'TIMES' | 'TIME' )"`
	OnDays    bool      `parser:"| (?! 'ON' ( 'ERROR' | 'CONFLICT' ) ) @'ON'"`
	DaysBound boundRule `parser:"  @@"`
	Days      *token    `parser:"  @Int ( 'DAYS' | 'DAY' )"`
}

type boundRule struct {
	Words keywords `parser:"@( 'AT' ( 'LEAST' | 'MOST' ) | 'EXACTLY' | ( 'MORE' | 'FEWER' ) 'THAN' )"`
}

// lastOfRule: FOR NONE OF LAST 5 email_sent ON campaign.
type lastOfRule struct {
	Quantifier keywords     `parser:"'FOR' ( @( 'ANY' | 'NONE' | 'ALL' ) | @( 'AT' 'LEAST' )"`
	AtLeast    *token       `parser:"  @Int )"`
	Last       *token       `parser:"'OF' 'LAST' @Int"`
	Events     selectorRule `parser:"@@"`
	On         *token       `parser:"'ON' @( Ident | Quoted )"`
}

// stepsRule follows SEQUENCE and FUNNEL: (view THEN NOT purchase WITHIN 1h) SPANNING 7d WITHIN 30d.
type stepsRule struct {
	extent
	First    stepRule        `parser:"'(' @@"`
	Later    []laterStepRule `parser:"@@*"`
	Closed   bool            `parser:"@')'"`
	Spanning *lengthLeaf     `parser:"( 'SPANNING' @@ )?"`
	Window   *windowRule     `parser:"@@?"`
}

// laterStepRule: THEN NEXT cart_add.
type laterStepRule struct {
	extent
	IfFew  belowRepetitionLimit `parser:"(?= @@ )"`
	Not    bool                 `parser:"'THEN' ( @'NOT'"`
	IfNext nextAhead            `parser:"| (?= @@ )"`
	Next   bool                 `parser:"  @'NEXT' )?"`
	Step   stepRule             `parser:"@@"`
}

// stepRule: cart_add AS added WITHIN 1h.
type stepRule struct {
	extent
	Events           selectorRule `parser:"@@"`
	Window           *windowRule  `parser:"( @@"`
	Alias            *aliasRule   `parser:"  @@? | @@"`
	WindowAfterAlias *windowRule  `parser:"  @@? )?"`
}

// nthRule: FIRST purchase WITHIN 30d, 2ND visit DURING TODAY.
type nthRule struct {
	extent
	Which  *token       `parser:"@( 'FIRST' | 'LAST' | Measure )"`
	Events selectorRule `parser:"@@"`
	Window *windowRule  `parser:"@@"`
}

// objectRule: HAS NO pet[species = 'cat'].
type objectRule struct {
	extent
	IfNo    noAhead      `parser:"'HAS' ( (?= @@ )"`
	No      bool         `parser:"  @'NO' )?"`
	Objects selectorRule `parser:"@@"`
}

// selectorRule chooses events or objects: (open, click)[NOT bot] PER campaign.
type selectorRule struct {
	extent
	Any    bool             `parser:"( (?= 'ANY' 'EVENT' ) @'ANY' 'EVENT'"`
	Name   *token           `parser:"| @( Ident | Quoted )"`
	Names  *eventNamesLeaf  `parser:"| '(' @@"`
	Closed bool             `parser:"  @')' )"`
	Filter *eventFilterRule `parser:"@@?"`
	IfPer  perAhead         `parser:"( (?= @@ )"`
	Per    *perRule         `parser:"  @@ )?"`
}

// perRule: PER invoice[sum(amount) > 100].
type perRule struct {
	extent
	Key    *token           `parser:"'PER' @( Ident | Quoted )"`
	Filter *eventFilterRule `parser:"@@?"`
}

type eventFilterRule struct {
	Open      *token          `parser:"@'['"`
	Condition filterCondition `parser:"@@"`
	Closed    bool            `parser:"@']'"`
}
