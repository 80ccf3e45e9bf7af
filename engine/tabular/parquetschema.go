package tabular

import (
	"fmt"
	"strings"

	"github.com/apache/arrow/go/v17/parquet"
	pq "github.com/apache/arrow/go/v17/parquet/schema"
	"github.com/musterdb/muster/storage/schema"
)

// leaves lists the columns.
func (r *parquetReader) leaves(s *pq.Schema) error {
	if s.NumColumns() > maxColumns {
		return fmt.Errorf("the file has more than %d columns", maxColumns)
	}
	at := map[string]int{}
	for i := range s.NumColumns() {
		c := describeLeaf(s.Column(i))
		if had, ok := at[c.col.Name]; ok {
			if !c.levels.list || r.cols[had].col.Unsupported == "" {
				return fmt.Errorf("two columns are called %q", c.col.Name)
			}
			continue // another leaf of a list whose elements are no texts or numbers
		}
		if c.leaf == 0 {
			c.leaf = i
		}
		r.noted(&c)
		at[c.col.Name] = len(r.cols)
		r.cols = append(r.cols, c)
	}
	return nil
}

// noted restores a KEY or DURATION type from the metadata that Muster's Writer adds.
func (r *parquetReader) noted(c *parquetColumn) {
	note := r.file.MetaData().KeyValueMetadata().FindValue(typeKey + ":" + c.col.Name)
	if note == nil || c.col.Type.Kind != schema.KindInt {
		return
	}
	for _, k := range []schema.Kind{schema.KindKey, schema.KindDuration} {
		if *note == k.String() {
			c.col.Type.Kind = k
			openAs(c, whole[int64](nil))
		}
	}
}

// describeLeaf names a leaf by its path, up to its list if it is in one, and chooses its type.
func describeLeaf(leaf *pq.Column) parquetColumn {
	c := parquetColumn{levels: levels{maxDef: leaf.MaxDefinitionLevel(), list: leaf.MaxRepetitionLevel() > 0}}
	var nodes []pq.Node
	for n := leaf.SchemaNode(); n != nil && n.Parent() != nil; n = n.Parent() {
		nodes = append([]pq.Node{n}, nodes...)
	}
	var names []string
	var def int16
	elements := ""
	for i, n := range nodes {
		if n.RepetitionType() != parquet.Repetitions.Required {
			def++
		}
		if n.RepetitionType() == parquet.Repetitions.Repeated {
			c.levels.repDef = def
			elements = elementsOf(nodes[i:])
			if i == 0 || !annotated(n.Parent()) {
				names = append(names, n.Name())
			}
			break
		}
		names = append(names, n.Name())
	}
	c.col.Name = strings.Join(names, ".")
	c.describe(leaf)
	switch {
	case elements != "":
		c.unsupported(elements)
	case c.levels.list && c.col.Unsupported != "":
		c.unsupported("lists of " + c.col.Unsupported)
	case c.levels.list && c.leaf >= 0:
		c.elem, c.col.Type = c.col, schema.Type{Kind: schema.KindSet}
	}
	return c
}

// annotated says whether a group is marked as a list or a map, so that the repeated node in it has no name of its own.
func annotated(group pq.Node) bool {
	return isList(group) || isMap(group)
}

func isList(n pq.Node) bool {
	_, ok := n.LogicalType().(pq.ListLogicalType)
	return ok || n.ConvertedType() == pq.ConvertedTypes.List
}

func isMap(n pq.Node) bool {
	_, ok := n.LogicalType().(pq.MapLogicalType)
	return ok || n.ConvertedType() == pq.ConvertedTypes.Map || n.ConvertedType() == pq.ConvertedTypes.MapKeyValue
}

// elementsOf describes an unsupported list, and returns "" for a list of scalars. nodes is the path from the repeated node to a
// leaf. It follows parquet-format's LogicalTypes.md, including the rules for legacy lists.
func elementsOf(nodes []pq.Node) string {
	group, ok := nodes[0].(*pq.GroupNode)
	list := nodes[0].Parent()
	switch {
	case !ok:
		return ""
	case isMap(list) && group.NumFields() > 1: // one that has keys only is a set
		return "maps"
	case isMap(list):
	case !isList(list), group.NumFields() > 1, group.Name() == "array", group.Name() == list.Name()+"_tuple":
		return "lists of structs"
	}
	element := nodes[1]
	switch {
	case len(nodes) == 2 && element.RepetitionType() != parquet.Repetitions.Repeated:
		return ""
	case len(nodes) == 2, isList(element):
		return "lists of lists"
	case isMap(element):
		return "lists of maps"
	}
	return "lists of structs"
}

// unsupported marks a column whose values cannot be read, and says what they are.
func (c *parquetColumn) unsupported(what string) {
	c.leaf = -1
	c.col.Type = schema.Type{}
	c.col.Unsupported = what
}
