// Package api implements the request handling that the frontends for HTTP, Flight SQL and PostgreSQL's protocol share. A frontend only
// decodes requests and encodes answers. It gets a [Session] for its caller from [Service.Login], and passes it statements and uploads.
// Storing and replicating are the work of cluster/node and the packages below it.
//
// A statement goes through these steps (service.go):
//
//  1. Register it, so that SHOW QUERIES and KILL can see it, and start its time limit (running.go).
//  2. Parse the text, or find its syntax tree in the parse cache (parse_cache.go).
//  3. Synchronise this node's catalog, so that the schema and the roles are current (cluster.go).
//  4. Authorise it: check the roles that its row in the table of statements names (statements.go, authorise.go).
//  5. If it opens a way to the data, as CREATE TRIGGER or GRANT do, make its entry in the audit log durable (audit.go).
//  6. Run its handler. That binds the statement under the newest schema, has the caller's policy check and restrict the plan
//     (internal/policy), and gives the plan or the change to the node. Rows go to the frontend's [Sink] in Arrow batches.
//  7. If the schema or the clock has moved on before anything was answered or written, repeat step 6.
//  8. Convert the error for the user, and record the outcome in the metrics and the audit log (errors.go).
//
// A repeated query for one contact by its id takes a fast path with a cached plan (point_query.go). Requests that are not statements,
// such as uploads and backups, take steps 3, 4, 5 and 8 in the function guarded.
//
// Invariants:
//
//   - Roles are checked before a statement is bound, and every plan passes the caller's policy before it runs. A cached syntax tree or
//     plan carries no permission.
//   - Access is checked for as long as a request runs: under each new version of the schema, and before each batch of rows leaves. A
//     revocation cancels the request.
//   - An answer of more than policy.MaxReadRows rows is an export. It is in the audit log before the further rows leave.
//   - The audit log gets no values and no ids of contacts, since it outlives their erasure.
//   - A write of one contact is atomic. UPDATE, DELETE FROM and uploads of rows are durable batch by batch. After a part has taken
//     effect, an error does not tell the client to try again, unless repeating the request is safe.
//
// Words that this package uses: a base is one tenant's database. A principal is a token or a user. A mask hides the PERSONAL attributes
// from a caller without the role personal. A minimum is the fewest contacts that a number may be about, for a caller who may only
// count. A transition is one contact entering or leaving a live segment, and a trigger sends transitions to a webhook or to Kafka.
package api
