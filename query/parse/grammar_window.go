package parse

// The productions of time windows. grammar_condition.go explains the notation.

// windowRule: WITHIN 30d, DURING LAST MONTH IN TIME ZONE 'Europe/Paris'.
type windowRule struct {
	extent
	IfWindow windowAhead  `parser:"(?= @@ )"`
	Within   *withinRule  `parser:"( @@"`
	Between  []lengthLeaf `parser:"| 'BETWEEN' @@ 'AND' @@ 'AGO'"`
	Before   *beforeRule  `parser:"| @@"`
	Since    *instantLeaf `parser:"| 'SINCE' @@"`
	During   *periodRule  `parser:"| 'DURING' @@"`
	Each     *eachOfRule  `parser:"| @@ )"`
	Zone     *token       `parser:"( (?= 'IN' 'TIME' ) 'IN' 'TIME' 'ZONE' @Text )?"`
}

// withinRule: WITHIN NEXT 7d, WITHIN 3d AFTER signup_at.
type withinRule struct {
	Next   *lengthLeaf  `parser:"'WITHIN' ( 'NEXT' @@"`
	Length *lengthLeaf  `parser:"| @@"`
	Side   keywords     `parser:"  ( @( 'AFTER' | 'BEFORE' )"`
	Anchor *instantLeaf `parser:"    @@ )? )"`
}

// beforeRule: BEFORE 30d AGO, BEFORE '2026-04-01'. A duration of several tokens, such as INTERVAL '30 days', cannot be told from an
// instant until it has been read, so it takes the second alternative.
type beforeRule struct {
	Length *lengthLeaf  `parser:"'BEFORE' ( (?= ( Measure | Param ) 'AGO' ) @@ 'AGO'"`
	Value  *instantLeaf `parser:"| @@"`
	Ago    bool         `parser:"  @'AGO'? )"`
}

// periodRule: TODAY, LAST 3 MONTHS, '2026-01' TO '2026-03'. The look-ahead leaves today() and last(x).time to the instants.
type periodRule struct {
	extent
	Day   keywords     `parser:"(?! Ident ( '(' | '.' ) ) ( @( 'TODAY' | 'YESTERDAY' )"`
	This  bool         `parser:"  | ( @'THIS'"`
	Count *token       `parser:"    | 'LAST' @Int? )"`
	Unit  *unitRule    `parser:"    @@ )"`
	From  *instantLeaf `parser:"| @@"`
	To    *instantLeaf `parser:"  ( 'TO' @@ )?"`
}

// eachOfRule: IN EACH OF LAST 3 CALENDAR MONTHS.
type eachOfRule struct {
	Count  *token      `parser:"'IN' 'EACH' 'OF' 'LAST' @Int"`
	Length *lengthLeaf `parser:"( 'PERIODS' 'OF' @@"`
	Unit   *unitRule   `parser:"| 'CALENDAR' @@ )"`
}

type unitRule struct {
	Word string `parser:"@( 'DAY' | 'DAYS' | 'WEEK' | 'WEEKS' | 'MONTH' | 'MONTHS' | 'QUARTER' | 'QUARTERS' | 'YEAR' | 'YEARS' )"`
}
