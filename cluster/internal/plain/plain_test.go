package plain

import "testing"

func TestOf(t *testing.T) {
	for _, c := range []struct{ message, hint, given, wantMessage, wantHint string }{
		{
			message:     "no event type has the role bought, so there is no revenue; declare it, as in ALTER EVENT purchase WITH (role = bought)",
			wantMessage: "no event type has the role bought, so there is no revenue",
		},
		{message: "newcomers match too", hint: "write DID x AND KNOWN FOR 30d", wantMessage: "newcomers match too"},
		{message: "it exists", hint: "choose another name; or ?replace=true in a request", wantMessage: "it exists", wantHint: "choose another name"},
		{message: "each is a group", hint: "write date_trunc('day', time)", wantMessage: "each is a group"},
		{message: "it is refused", hint: "start the server with --allow-private", wantMessage: "it is refused"},
		{message: "3 rows are new; only_existing leaves them out; 2 are known", wantMessage: "3 rows are new; 2 are known"},
		{message: "it has no time: add time = now()", wantMessage: "it has no time"},
		{message: "CREATE TRIGGER needs the role define", wantMessage: "create trigger needs the role define"},
		{message: "record_holdout needs a hold-out", wantMessage: "“record holdout” needs a hold-out"},
		{message: `"INT; DROP" of SKU is no DECIMAL(2)`, hint: "make it TEXT", wantMessage: `"INT; DROP" of SKU is no number with 2 decimals`, wantHint: "make it text"},
		{message: "age is an INT", wantMessage: "age is a whole number"},
		{message: "a row differs; add key = (a)\n  line 2: note = DROP; x", wantMessage: "a row differs\n  line 2: note = DROP; x"},
		{message: "this statement joins them", hint: "ask a colleague", given: "they are apart", wantMessage: "they are apart"},
	} {
		want := Words{c.wantMessage, c.wantHint}
		if got := Of(c.message, c.hint, c.given); got == nil || *got != want {
			t.Errorf("%q, %q: got %+v, want %+v", c.message, c.hint, got, want)
		}
	}
}

func TestOfPlainWordsIsNil(t *testing.T) {
	for _, c := range []Words{
		{"there is no attribute first_name", `did you mean "SELECT"?`},
		{"the contact's tag 'a = b; DROP' isn't in the CSV file", ""},
		{"", ""},
	} {
		if got := Of(c.Message, c.Hint, ""); got != nil {
			t.Errorf("%+v became %+v", c, got)
		}
	}
}
