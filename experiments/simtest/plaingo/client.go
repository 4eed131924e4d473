//go:build linux && amd64 && !tornpage_guest

package plaingo

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/internal/runner"
	"tornpage/experiments/simtest/kvtest"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/experiments/simtest/plaingo/internal/wire"
)

// client passes operations to a process that calls Scenario.Put and Scenario.Get.
type client struct {
	m        *kvtest.Client
	process  *kernel.Process
	changed  *host.Cond
	answer   string
	answered bool          // a server has answered this process
	backoff  time.Duration // pause before the next operation; 0 after a success
}

func (x *simulation) startClient(m *kvtest.Client) *client {
	c := &client{m: m, changed: m.NewCond(host.WaitClient)}
	m.Go("process", func() {
		config := kernel.Config{Schedule: kernel.Schedule{Order: wire.OrderRandom}}
		exit := x.execute(m, "", config, func(line string) { c.answer = line; c.changed.Signal() }, func(p *kernel.Process) { c.process = p; c.changed.Signal() })
		panic("the client ended with " + exit.Message)
	})
	for c.process == nil {
		c.changed.Wait()
	}
	return c
}

// do implements kvtest.Scenario.Do.
func (x *simulation) do(m *kvtest.Client, op *checkers.Op) (err error) {
	if m.State == nil {
		m.State = x.startClient(m)
	}
	c, key := m.State.(*client), fmt.Sprint("k", op.Keys[0])
	if c.backoff > 0 { // or an election would use up the plan's operations
		m.Sleep(c.backoff)
	}
	defer func() {
		if c.backoff = min(max(2*c.backoff, x.RecoveryTime/400), x.RecoveryTime/25); err == nil {
			c.backoff = 0
		}
	}()
	if !c.answered && op.Kind == checkers.Put { // likewise while the servers first start
		if _, err := c.call(operationGet, key, ""); err != nil {
			return notSent(err)
		}
	}
	if op.Kind == checkers.Put {
		_, err = c.call(operationPut, key, encodeValue(op.Values[0]))
		return err
	}
	text, err := c.call(operationGet, key, "")
	if err != nil && !c.answered {
		return notSent(err)
	} else if err == nil {
		op.Results = []uint64{decodeValue(key, text)}
	}
	return err
}

func notSent(err error) error {
	if errors.Is(err, runner.ErrNotSent) {
		return err
	}
	return fmt.Errorf("%w: %v", runner.ErrNotSent, err)
}

func (c *client) call(operation, key, value string) (string, error) {
	sent := c.process.BytesSent
	c.process.WriteControl(fmt.Appendf(nil, requestFormat, operation, c.m.Timeout, key, value))
	for c.answer = ""; c.answer == ""; {
		c.changed.Wait()
	}
	var outcome, text string
	if _, err := fmt.Sscanf(c.answer, answerFormat, &outcome, &text); err != nil {
		panic(fmt.Sprintf("the client wrote %q to descriptor %d, which is the simulator's", c.answer, wire.ControlFD))
	}
	switch {
	case outcome == outcomeOK:
		c.answered = true
		return text, nil
	case outcome == outcomeAborted:
		return "", fmt.Errorf("%w: %s", kvtest.ErrAborted, text)
	case outcome == outcomeRefused && c.process.BytesSent == sent:
		return "", fmt.Errorf("%w: %s", runner.ErrNotSent, text)
	}
	return "", errors.New(text)
}

// encodeValue returns the text for a number. Some are long, so that records span disk sectors.
func encodeValue(n uint64) string {
	if n == 0 {
		return ""
	}
	text := strconv.FormatUint(n, 10)
	padding := []int{0, 0, 0, 0, 40, 40, 700, 5000}[host.Mix(n)%8]
	return text + strings.Repeat("x"+text, padding/(1+len(text)))
}

func decodeValue(key, text string) uint64 {
	digits, _, _ := strings.Cut(text, "x")
	n, _ := strconv.ParseUint(digits, 10, 64)
	if encodeValue(n) != text {
		panic(fmt.Sprintf("Get of key %s returned a value that no Put wrote: %d bytes, starting with %.60q", key, len(text), text))
	}
	return n
}
