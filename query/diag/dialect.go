package diag

// ChoosingDialect tells a caller whose protocol has only Muster's dialect how to get the dialect postgresql.
const ChoosingDialect = "connect with psql or a driver for PostgreSQL, and SET muster.dialect = 'postgresql'"
