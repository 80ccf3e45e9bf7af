package flightd

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql/schema_ref"
	pb "github.com/apache/arrow/go/v17/arrow/flight/gen/flight"
	"google.golang.org/protobuf/proto"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/storage/schema"
)

// A base is a catalog with one schema, which has no name. Its tables are contacts, the event types, the types of objects and the look-ups.
const tableType, viewType = "TABLE", "VIEW"

// sendCatalog answers the commands that ask what there is.
func (c *call) sendCatalog(cmd proto.Message) (err error) {
	var columns *arrow.Schema
	var rows [][]any
	switch cmd := cmd.(type) {
	case *pb.CommandGetCatalogs:
		columns = schema_ref.Catalogs //nolint:misspell // the library's name
		err = c.eachBase(nil, nil, func(sch *schema.Schema) { rows = append(rows, []any{sch.Name}) })
	case *pb.CommandGetDbSchemas:
		columns = schema_ref.DBSchemas
		err = c.eachBase(cmd.Catalog, cmd.DbSchemaFilterPattern, func(sch *schema.Schema) { rows = append(rows, []any{sch.Name, ""}) })
	case *pb.CommandGetTables:
		if columns = schema_ref.Tables; cmd.IncludeSchema {
			columns = schema_ref.TablesWithIncludedSchema
		}
		rows, err = c.tableRows(cmd)
	case *pb.CommandGetTableTypes:
		columns, rows = schema_ref.TableTypes, [][]any{{tableType}, {viewType}}
	case *pb.CommandGetPrimaryKeys:
		if columns = schema_ref.PrimaryKeys; cmd.Table == names.ContactsTable {
			err = c.eachBase(cmd.Catalog, cmd.DbSchema, func(sch *schema.Schema) { rows = append(rows, []any{sch.Name, "", cmd.Table, "id", int32(1)}) })
		}
	case *pb.CommandGetImportedKeys, *pb.CommandGetExportedKeys, *pb.CommandGetCrossReference: // a tool would write joins for them
		columns = schema_ref.CrossReference
	case *pb.CommandGetXdbcTypeInfo:
		columns, rows = schema_ref.XdbcTypeInfo, typeRows(cmd.DataType)
	default:
		err = unsupported("DoGet does not take %s", proto.MessageName(cmd).Name())
	}
	if err != nil {
		return err
	}
	return (&sink{call: c}).table(columns, rows)
}

// eachBase visits the bases that the caller may see, by name. A filter that is nil takes all.
func (c *call) eachBase(catalog, schemaPattern *string, visit func(*schema.Schema)) error {
	matches, err := likePattern(schemaPattern)
	if err != nil || !matches("") {
		return err
	}
	var bases textSink
	if _, err := c.query(api.Request{Text: "SHOW BASES"}, &bases); err != nil {
		return err
	}
	slices.Sort(bases.column)
	for _, name := range bases.column {
		if catalog != nil && *catalog != name {
			continue
		}
		if sch, err := c.session.Schema(name); err == nil { // else it was dropped meanwhile
			visit(sch)
		}
	}
	return nil
}

func (c *call) tableRows(cmd *pb.CommandGetTables) (rows [][]any, err error) {
	matches, err := likePattern(cmd.TableNameFilterPattern)
	if err != nil {
		return nil, err
	}
	catalog := cmd.Catalog
	if base := c.base(); catalog == nil && base != "" && cmd.TableNameFilterPattern != nil && *cmd.TableNameFilterPattern != "%" {
		catalog = &base // drivers look a table up by its name alone, and every base has contacts
	}
	err = c.eachBase(catalog, cmd.DbSchemaFilterPattern, func(sch *schema.Schema) {
		for _, name := range tableNames(sch) {
			kind := tableType
			if _, isView := sch.View(name); isView {
				kind = viewType
			}
			if !matches(name) || len(cmd.TableTypes) > 0 && !slices.Contains(cmd.TableTypes, kind) {
				continue
			}
			row := []any{sch.Name, "", name, kind}
			if cmd.IncludeSchema {
				row = append(row, schemaBytes(c.tableSchema(sch, name)))
			}
			rows = append(rows, row)
		}
	})
	return rows, err
}

// ListFlights lists the tables by their paths.
func (*service) ListFlights(_ *flight.Criteria, stream flight.FlightService_ListFlightsServer) error {
	var failed error
	c := callOf(stream.Context())
	err := c.eachBase(nil, nil, func(sch *schema.Schema) {
		for _, name := range tableNames(sch) {
			failed = cmp.Or(failed, stream.Send(&flight.FlightInfo{
				FlightDescriptor: &flight.FlightDescriptor{Type: flight.DescriptorPATH, Path: []string{sch.Name, name}},
				Schema:           schemaBytes(c.tableSchema(sch, name)), TotalRecords: -1, TotalBytes: -1,
			}))
		}
	})
	return cmp.Or(err, failed)
}

func tableNames(sch *schema.Schema) []string {
	all := names.RelationNames(names.WritableRelations(sch))
	for _, v := range sch.Views {
		all = append(all, v.Name)
	}
	slices.Sort(all)
	return all
}

func (c *call) tableSchema(sch *schema.Schema, name string) *arrow.Schema {
	table, isTable := names.FindRelation(sch, name)
	if !isTable {
		return c.session.ViewColumns(c.ctx, sch.Base, name, ast.Muster)
	}
	var fields []arrow.Field
	for _, each := range c.session.TableColumns(sch, table) {
		fields = append(fields, column(each.Name, each.Type))
	}
	return arrow.NewSchema(fields, nil)
}

// likePattern compiles a filter in which % is any text, _ any letter, and a backslash makes them plain.
func likePattern(pattern *string) (matches func(string) bool, err error) {
	if pattern == nil {
		return func(string) bool { return true }, nil
	}
	const longest = 1024
	if len(*pattern) > longest {
		return nil, diag.New(diag.Limit, diag.Span{}, "a pattern of names has at most %d bytes", longest)
	}
	wildcards := strings.NewReplacer(`\\\\`, `\\`, `\\%`, "%", `\\_`, "_", "%", ".*", "_", ".")
	compiled, err := regexp.Compile("(?s)^" + wildcards.Replace(regexp.QuoteMeta(*pattern)) + "$")
	if err != nil {
		return nil, invalid("the pattern of names cannot be read: %v", err)
	}
	return compiled.MatchString, nil
}

// typeRows describes the types of attributes, in the order of their ODBC codes.
func typeRows(only *int32) (rows [][]any) {
	const nullable, searchable = int32(pb.Nullable_NULLABILITY_NULLABLE), int32(pb.Searchable_SEARCHABLE_FULL)
	for _, t := range []struct {
		name  string
		code  pb.XdbcDataType
		quote any
	}{
		{"BOOL", pb.XdbcDataType_XDBC_BIT, nil}, {"INT", pb.XdbcDataType_XDBC_BIGINT, nil}, {"DECIMAL", pb.XdbcDataType_XDBC_DECIMAL, nil},
		{"FLOAT", pb.XdbcDataType_XDBC_DOUBLE, nil}, {"TEXT", pb.XdbcDataType_XDBC_VARCHAR, "'"}, {"DATE", pb.XdbcDataType_XDBC_DATE, "'"},
		{"TIMESTAMP", pb.XdbcDataType_XDBC_TIMESTAMP, "'"},
	} {
		if code := int32(t.code); only == nil || *only == code {
			rows = append(rows, []any{t.name, code, nil, t.quote, t.quote, nil, nullable, t.name == "TEXT", searchable, false, t.name == "DECIMAL", false, t.name, nil, nil, code})
		}
	}
	return rows
}
