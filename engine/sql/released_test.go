package sql_test

import (
	"encoding/binary"
	"hash/crc32"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/engine/sql"
)

// releasedObjects is the catalog that commit d489e40 stored for:
//
//	create table t (id serial primary key, v numeric(4,1) default 1 check (v > 0)); create view w as select * from t
var releasedObjects = []struct {
	id   int64
	json string
}{
	{10, `{"ID":10,"Kind":"role","Name":"postgres","Superuser":true,"Login":true}`},
	{2200, `{"ID":2200,"Kind":"schema","Name":"public","Owner":"postgres","Grants":{"public":128}}`},
	{16384, `{"ID":16384,"Kind":"table","Schema":"public","Name":"t","Owner":"postgres","Columns":[{"Name":"id","Type":23,"NotNull":true,"Sequence":"t_id_seq_16385"},` +
		`{"Name":"v","Type":1700,"Modifier":{"Length":4,"Scale":1},"Default":"1"}],"Storage":"t_16386","StorageVersion":1,"Indexes":[{"Name":"t_pkey",` +
		`"Columns":[{"Column":0,"Desc":false}],"Unique":true,"Primary":true,"Fill":0,"Constraint":true}],"Checks":[{"Name":"t_v_check","Expr":"v \u003e 0"}]}`},
	{16387, `{"ID":16387,"Kind":"view","Schema":"public","Name":"w","Owner":"postgres","Columns":[{"Name":"id","Type":23},` +
		`{"Name":"v","Type":1700,"Modifier":{"Length":4,"Scale":1}}],"Source":"SELECT * FROM t","Bindings":{"\u0000t":{"ID":16384,"Columns":2}}}`},
}

func storeReleasedCatalog(t *testing.T, database db.Backend) {
	const format, version = 1, 2
	store := func(st db.Stmt) {
		var results db.Results
		database.NewSession().Execute([]db.Stmt{st}, &results)
		require.Nil(t, results.Last().Err)
	}
	store(db.Stmt{Kind: db.CreateTable, Def: &row.Table{Name: "t_16386",
		Columns: []row.Column{{Name: "id", Type: row.Int4, NotNull: true}, {Name: "v", Type: row.Bytea}},
		Indexes: []row.Index{{Name: "t_pkey", Columns: []row.IndexColumn{{}}, Unique: true, Primary: true}}}})
	store(db.Stmt{Kind: db.Insert, Table: "sql_resources", Row: []row.Value{row.NewText("t_16386"), row.NewInt8(0)}})
	store(db.Stmt{Kind: db.Insert, Table: "sql_resources", Row: []row.Value{row.NewText("t_id_seq_16385"), row.NewInt8(32)}})
	store(db.Stmt{Kind: db.Update, Table: "sql_resources", Key: []row.Value{row.NewText("ids")}, Sets: []db.Set{{Column: 1, Value: row.NewInt8(16415)}}})
	var checksum uint32
	for _, o := range releasedObjects {
		checksum += crc32.ChecksumIEEE([]byte(o.json))
		store(db.Stmt{Kind: db.Insert, Table: sql.CatalogTable, Row: []row.Value{row.NewInt8(o.id), row.NewInt4(0), row.NewBytea([]byte(o.json))}})
	}
	stamp := row.NewBytea(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64([]byte{format}, version), checksum))
	store(db.Stmt{Kind: db.Update, Table: sql.CatalogTable, Key: []row.Value{row.NewInt8(0), row.NewInt4(0)}, Sets: []db.Set{{Column: 2, Value: stamp}}})
}

func TestReleasedCatalogKeepsItsSerialColumns(t *testing.T) {
	simulate(t, func(m host.Machine, database *compute.Engine) {
		connect(t, singleNode(m, database)) // creates the catalog's tables
		storeReleasedCatalog(t, database)
		s := connect(t, singleNode(m, database))
		require.Equal(t, "(33,1.0)", mustRun(t, s, "insert into t default values; table w"))
		require.Equal(t, "ERROR 23514", run(s, "insert into t (v) values (0)").String())
		require.Equal(t, "(35,2)", mustRun(t, s, "alter table t add n serial; insert into t default values returning id, n"))
		require.Equal(t, "(1,1)", mustRun(t, s, "truncate t restart identity; insert into t default values returning id, n"))
	})
}
