package contract

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"tornpage/checkers"
)

func TestPrefixKeepsWhatSurvivedAPowerFailure(t *testing.T) {
	for _, c := range []struct {
		contract      Contract
		history, want string
	}{
		{Log{}, "append 1; power-off; read 1; restart; read", "lacks it"},
		{Log{}, "append 1; power-off; restart; read 1; power-off; read", "lacks it"},
		{Log{}, "append 1; restart; read 1; power-off; read", "holds"},
		{Log{}, "append 1; power-off; append 2; read 1 2; power-off; read 1", "holds"},
		{Transactions{}, "update 0 1; power-off; update 1 2; power-off; final 0", "broken"},
		{Transactions{}, "update 0 1; power-off; update 1 2; power-off; final 1", "holds"},
		{Queue{Acks: true}, "publish 1; publish 2; power-off; receive 2; power-off; receive 0", "never delivered"},
		{Queue{Acks: true}, "publish 1; publish 2; restart; receive 2; power-off; receive 0", "holds"},
	} {
		got := checkers.Worst(c.contract.Check(parse(t, Prefix, c.history)))
		assert.Contains(t, got.String(), c.want, c.history)
	}
}
