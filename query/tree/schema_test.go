package tree_test

import (
	"bytes"
	"flag"
	"os"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/tree"
)

var rewrite = flag.Bool("rewrite", false, "write docs/reference/tree.schema.json anew")

const published = "../../docs/reference/tree.schema.json"

// TestPublished holds the JSON Schema in the docs to the one that the code makes.
func TestPublished(t *testing.T) {
	want, err := tree.Schema()
	if err != nil {
		t.Fatal(err)
	}
	if *rewrite {
		if err := os.WriteFile(published, want, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(published); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s is stale (%v): go test ./query/tree -run TestPublished -rewrite", published, err)
	}
}

func compiled(t *testing.T, at string) *jsonschema.Schema {
	t.Helper()
	text, err := tree.Schema()
	if err != nil {
		t.Fatal(err)
	}
	doc, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	c := jsonschema.NewCompiler()
	if err := c.AddResource("tree.json", doc); err != nil {
		t.Fatal(err)
	}
	s, err := c.Compile("tree.json" + at)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestSchemaFits holds every sample's tree against the schema.
func TestSchemaFits(t *testing.T) {
	schema := compiled(t, "#/$defs/statement")
	for _, text := range samples(t) {
		s, err := parse.Statement(text)
		if err != nil {
			continue
		}
		b, err := tree.EncodeStmt(s)
		if err != nil {
			t.Fatal(err)
		}
		doc, err := jsonschema.UnmarshalJSON(bytes.NewReader(b))
		if err != nil {
			t.Fatal(err)
		}
		if err := schema.Validate(doc); err != nil {
			t.Errorf("%s\n%s\n%v", text, b, err)
		}
	}
}

// TestSchemaRefuses holds that the schema is no formality: what Decode refuses for its shape, it refuses.
func TestSchemaRefuses(t *testing.T) {
	schema := compiled(t, "")
	for _, text := range []string{
		`{}`, `{"type":"dit"}`, `{"type":"did"}`, `{"type":"did","selector":{"events":["a"]},"windows":{}}`, `{"type":"and","terms":true}`,
		`{"type":"compare","op":"==","x":1,"y":1}`, `{"number":1}`, `[]`, `{"name":[]}`,
	} {
		doc, err := jsonschema.UnmarshalJSON(bytes.NewReader([]byte(text)))
		if err != nil {
			t.Fatal(err)
		}
		if err := schema.Validate(doc); err == nil {
			t.Errorf("the schema takes %s", text)
		}
		if _, err := tree.Decode([]byte(text)); err == nil {
			t.Errorf("Decode takes %s", text)
		}
	}
}
