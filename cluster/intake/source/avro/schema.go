// Package avro converts values in Avro's binary encoding to JSON. It fetches no schemas (cluster/transport/broker).
//
// [Parse] has a library parse the writer's schema, resolves its references, and computes how much memory one byte of a value can expand to.
// [Schema.ToJSON] checks the value's length against that, has the library decode it, and writes JSON in which logical types have the texts
// that a mapping reads.
//
// Invariants:
//
//   - Schemas and values are untrusted. Recursive types and arrays of zero-length items are refused, and the memory of a value is bounded
//     before the library sees it.
//   - The same value always gives the same bytes, because a Kafka source may have to replay it.
package avro

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	library "github.com/twmb/avro"
)

// Limits of a schema, with its references expanded.
const (
	maxDepth = 32
	maxNodes = 8192
	maxScale = 1000
)

// The library allocates a Go value for every part of a value, even one that takes one byte or none in Avro. So the longest value that is
// accepted depends on the schema. Costs are in units of about 48 bytes of memory.
const (
	containerCost = 8
	maxValueCost  = 1 << 20
)

// Schema is a writer's schema. It is safe for concurrent use.
type Schema struct {
	parsed   *library.Schema
	root     *node
	maxBytes int // of a value
	connect  []byte
}

// node is a type with its references resolved. A named type that is used twice is shared.
type node struct {
	*library.SchemaNode
	parts []*node // the fields of a record, the branches of a union, or the items of an array or a map
}

// Parse reads the schema in the last text. The texts before it are the schemas that it refers to, each after its own references.
func Parse(texts ...string) (*Schema, error) {
	var cache library.SchemaCache
	s := &Schema{}
	r := resolver{named: map[string]*node{}}
	for _, text := range texts {
		var err error
		s.parsed, err = cache.Parse(withoutReaderAttributes(text), library.WithLaxNames(nil))
		if err != nil {
			return nil, fmt.Errorf("its schema cannot be read: %w", err)
		}
		s.root, err = r.resolve(s.parsed.Root(), "", 0)
		if err != nil {
			return nil, err
		}
	}
	if s.root == nil {
		return nil, errors.New("it has no schema")
	}
	m := measure{density: 1}
	if _, _, err := m.of(s.root, 0, false); err != nil {
		return nil, err
	}
	s.maxBytes = int(maxValueCost / m.density)
	s.connect, _ = json.Marshal(connectSchema(s.root, "")) // cannot fail for strings
	return s, nil
}

var (
	errDeep      = fmt.Errorf("its schema is nested more than %d deep", maxDepth)
	errRecursive = errors.New("its schema has a type that contains itself")
)

// resolver makes nodes of the library's tree, in which a type that was defined before is only a name.
type resolver struct{ named map[string]*node }

func (r *resolver) resolve(n *library.SchemaNode, namespace string, depth int) (*node, error) {
	if depth > maxDepth {
		return nil, errDeep
	}
	var parts []*library.SchemaNode
	var name string
	switch n.Type {
	case "null", "boolean", "int", "long", "float", "double", "bytes", "string":
	case "record", "error", "enum", "fixed":
		namespace, name = fullName(n.Namespace, n.Name)
		for i := 0; n.Type != "enum" && n.Type != "fixed" && i < len(n.Fields); i++ {
			parts = append(parts, &n.Fields[i].Type)
		}
	case "array":
		parts = append(parts, n.Items)
	case "map":
		parts = append(parts, n.Values)
	case "union":
		for i := range n.Branches {
			parts = append(parts, &n.Branches[i])
		}
	default:
		_, name = fullName(namespace, n.Type)
		if known := cmp.Or(r.named[name], r.named[n.Type]); known != nil {
			return known, nil
		}
		// The library has found the name, so its definition has begun and not ended.
		return nil, errRecursive
	}
	if n.Scale > maxScale {
		return nil, fmt.Errorf("its schema has a decimal with more than %d places", maxScale)
	}
	out := &node{SchemaNode: n}
	for _, part := range parts {
		resolved, err := r.resolve(part, namespace, depth+1)
		if err != nil {
			return nil, err
		}
		out.parts = append(out.parts, resolved)
	}
	if name != "" {
		r.named[name] = out
	}
	return out, nil
}

// fullName returns the namespace that a name has or gets, and the name with it.
func fullName(namespace, name string) (string, string) {
	if i := strings.LastIndexByte(name, '.'); i >= 0 {
		return name[:i], name
	}
	if namespace == "" {
		return "", name
	}
	return namespace, namespace + "." + name
}

// measure finds how much memory one byte of a value can take.
type measure struct {
	nodes   int
	density float64 // the highest cost of a byte
}

// of returns the cost and the minimum encoded size of the parts that every value of a type has. The branches of a union and the items of an
// array or a map are not included. They raise the density instead, if they can be repeated.
func (m *measure) of(n *node, depth int, repeated bool) (cost, bytes int, _ error) {
	m.nodes++
	switch {
	case depth > maxDepth:
		return 0, 0, errDeep
	case m.nodes > maxNodes:
		return 0, 0, fmt.Errorf("its schema has more than %d parts", maxNodes)
	}
	isRecord := n.isRecord()
	switch {
	case isRecord:
		cost = containerCost
	case n.Type == "map":
		cost, bytes = containerCost, 1
	case n.Type == "null":
		cost = 1
	case n.Type == "fixed":
		cost, bytes = 1, min(n.Size, 1)
	default:
		cost, bytes = 1, 1
	}
	if n.LogicalType == "decimal" { // a power of ten is made for each
		cost += 2 + n.Scale/50
	}
	repeats := repeated || n.Type == "array" || n.Type == "map"
	for _, part := range n.parts {
		partCost, partBytes, err := m.of(part, depth+1, repeats)
		switch {
		case err != nil:
			return 0, 0, err
		case isRecord:
			cost += partCost
			bytes += partBytes
		case n.Type == "array" && partBytes == 0:
			return 0, 0, errors.New("its schema has an array whose items take no bytes")
		case repeats:
			m.density = max(m.density, float64(partCost)/float64(max(partBytes, 1)))
		}
	}
	return cost, bytes, nil
}

// connectField is a part of a schema of Kafka Connect.
type connectField struct {
	Field  string         `json:"field,omitempty"`
	Type   string         `json:"type"`
	Name   string         `json:"name,omitempty"`
	Fields []connectField `json:"fields,omitempty"`
	Items  *connectField  `json:"items,omitempty"`
}

// connectSchema describes the JSON of a type as Kafka Connect would, as far as that says what values mean.
func connectSchema(n *node, field string) connectField {
	if n.Type == "union" {
		branches := slices.DeleteFunc(slices.Clone(n.parts), func(branch *node) bool { return branch.Type == "null" })
		if len(branches) == 1 {
			return connectSchema(branches[0], field)
		}
	}
	out := connectField{Field: field, Type: n.Type}
	if n.LogicalType == "" { // else the value has been converted
		out.Name, _ = n.Props["connect.name"].(string)
	}
	switch n.Type {
	case "record", "error":
		out.Type = "struct"
		for i, part := range n.parts {
			out.Fields = append(out.Fields, connectSchema(part, n.Fields[i].Name))
		}
	case "array":
		out.Items = new(connectSchema(n.parts[0], ""))
	}
	return out
}

// WithConnectSchema returns the JSON of a value as Kafka Connect's JSON converter writes it with its schema. Debezium's own types of
// times and numbers are known only by that.
func (s *Schema) WithConnectSchema(value []byte) []byte {
	return slices.Concat([]byte(`{"schema":`), s.connect, []byte(`,"payload":`), value, []byte("}"))
}
