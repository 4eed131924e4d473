package libraries

import (
	"testing"

	"github.com/tidwall/buntdb"
	bolt "go.etcd.io/bbolt"

	"tornpage/experiments/internal/excusetest"
)

func TestBoltExcuseHidesNoMissingSync(t *testing.T) {
	excusetest.RequireFailure(t, boltScenario(&bolt.Options{NoSync: true}), "(durable|panic) broken")
}

func TestBuntDBExcuseHidesNoLateSync(t *testing.T) {
	excusetest.RequireFailure(t, buntScenario(buntdb.EverySecond), "durable broken")
}
