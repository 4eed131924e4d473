//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"cmp"
	"encoding"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"tornpage/checkers/isolation"
	"tornpage/experiments/simtest/plaingo/internal/call"
	"tornpage/experiments/simtest/plaingo/internal/contract"
	"tornpage/experiments/simtest/plaingo/internal/overlay"
	"tornpage/internal/suggest"
)

var (
	validName    = regexp.MustCompile(`^[a-z][a-z0-9-]{0,40}$`) // of a server, an action or a mark
	reservedName = regexp.MustCompile(`^(c\d+|audit|localhost|zone)$`)
)

const nameRule = "start with a letter, and use up to 41 lowercase letters, digits and hyphens"

// trueKeys returns the keys whose value is true, in order.
func trueKeys(m map[string]bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(m)), func(key string) bool { return !m[key] })
}

func (x *simulation) checkOptions() error {
	serverFields := trueKeys(map[string]bool{
		"Servers": len(x.Servers) > 1, "GetFrom": x.GetFrom != nil, // Open has added one server
		"DiskLosses": x.DiskLosses > 0, "Corruptions": x.Corruptions > 0,
	})

	switch {
	case len(x.Servers) == 0 || (x.Put == nil) != (x.Get == nil) || x.Put == nil && len(x.Contracts) == 0:
		return errors.New("a Scenario needs Servers, Put and Get; Open can replace Servers, and Contracts can replace both Put and Get")
	case x.Open == nil && x.Close != nil:
		return errors.New("the function Close needs Open; a server handles SIGTERM itself")
	case x.Open != nil && len(serverFields) > 0:
		return fmt.Errorf("the scenario sets both Open and %s, but a library runs in one process; remove one or the other",
			strings.Join(serverFields, ", "))
	case x.RecoveryTime < baseRecoveryTime || x.RecoveryTime > longestRecoveryTime:
		return fmt.Errorf("RecoveryTime is %v; choose between %v and %v", x.RecoveryTime, baseRecoveryTime, longestRecoveryTime)
	case x.Survives < DiskErrors || x.Survives > Kills:
		return fmt.Errorf("the field Survives is %d, which is none of Kills, PowerFailuresOnExt4, PowerFailures and DiskErrors", x.Survives)
	case x.Durability < DurabilityFull || x.Durability > DurabilityNone:
		return fmt.Errorf("the Durability %d is none of DurabilityFull, DurabilityPrefix and DurabilityNone", x.Durability)
	case x.Durability == DurabilityPrefix && len(x.Servers) > 1:
		return fmt.Errorf("DurabilityPrefix needs a single server, but the scenario has %d", len(x.Servers))
	case x.DiskLosses < 0 || x.DiskLosses >= len(x.Servers):
		return fmt.Errorf("DiskLosses is %d; choose between 0 and %d, so that one disk remains", x.DiskLosses, len(x.Servers)-1)
	case x.monitor.Debug && flag.Lookup("tornpage.plan").Value.String() == "":
		return errors.New("-tornpage.stop needs -tornpage.plan")
	}
	known := append([]string{sigtermSetting, finalizerFault, delayFault}, injectedFaults()...)
	for _, name := range x.SkipFaults {
		if !slices.Contains(known, name) {
			return fmt.Errorf("SkipFaults: %w", suggest.Unknown("fault", name, known))
		}
	}
	return nil
}

func (x *simulation) checkServers() error {
	for _, server := range x.Servers {
		switch upgrade := server.Upgrade; {
		case !validName.MatchString(server.Name):
			return fmt.Errorf("server name %q is not a host name: %s", server.Name, nameRule)
		case reservedName.MatchString(server.Name) || slices.Contains(x.names, server.Name):
			return fmt.Errorf("server name %q is taken: names must differ from each other "+
				"and from localhost, zone, audit, c1, c2 and so on", server.Name)
		case server.Start < StartAtOnce || server.Start > StartByAction:
			return fmt.Errorf("the Start of server %s is none of StartAtOnce, StartLate and StartByAction", server.Name)
		case server.Start == StartByAction && len(x.Actions) == 0:
			return fmt.Errorf("server %s has StartByAction, but the scenario has no Actions", server.Name)
		case upgrade != nil && (!slices.Contains([]string{"", server.Name}, upgrade.Name) ||
			upgrade.Start != StartAtOnce || upgrade.Upgrade != nil):
			return fmt.Errorf("the Upgrade of server %s is only a program: leave its Name, Start and Upgrade empty", server.Name)
		}
		x.names = append(x.names, server.Name)
	}
	for _, server := range x.serverPrograms() {
		switch {
		case (server.Package == "") == (server.Main == nil):
			return fmt.Errorf("server %s needs either Package or Main", server.Name)
		case server.Main != nil && (server.Dir != "" || len(server.Args) > 0):
			return fmt.Errorf("server %s has Main, but Dir and Args apply only to Package", server.Name)
		}
		for _, name := range server.DisabledSyscalls {
			if _, known := overlay.Syscalls()[name]; !known {
				return fmt.Errorf("DisabledSyscalls of server %s: Linux has no system call %q on %s", server.Name, name, runtime.GOARCH)
			}
		}
	}
	return nil
}

func (x *simulation) checkActions() error {
	taken := x.builtinActions()
	for _, a := range x.Actions {
		switch {
		case !validName.MatchString(a.Name):
			return fmt.Errorf("action name %q is invalid: %s", a.Name, nameRule)
		case slices.Contains(taken, a.Name):
			return fmt.Errorf("action name %q is taken: names must differ from each other and from %v", a.Name, x.builtinActions())
		case a.Run == nil:
			return fmt.Errorf("action %s needs Run", a.Name)
		}
		for _, server := range a.Servers {
			if !slices.Contains(x.names, server) {
				return fmt.Errorf("action %s: %w", a.Name, suggest.Unknown("server", server, x.names))
			}
		}
		taken = append(taken, a.Name)
	}
	return nil
}

func (x *simulation) compilePatterns() (err error) {
	if x.knownFailures, err = compileAll(x.KnownFailures); err != nil {
		return fmt.Errorf("KnownFailures: %w", err)
	}
	if x.logFailures, err = compileAll(x.LogFailures); err != nil {
		return fmt.Errorf("LogFailures: %w", err)
	}
	if x.errorFailures, err = compileAll(x.ErrorFailures); err != nil {
		return fmt.Errorf("ErrorFailures: %w", err)
	}
	for _, name := range slices.Sorted(maps.Keys(x.LogMarks)) {
		if !validName.MatchString(name) {
			return fmt.Errorf("LogMarks: mark name %q is invalid: %s", name, nameRule)
		}
		pattern, err := regexp.Compile(x.LogMarks[name])
		if err != nil {
			return fmt.Errorf("LogMarks: %w", err)
		}
		x.logMarks = append(x.logMarks, logMark{name, pattern})
	}
	return nil
}

func compileAll(patterns []string) (all []*regexp.Regexp, err error) {
	for _, pattern := range patterns {
		compiled, err := regexp.Compile(pattern)
		if err != nil {
			return nil, err
		}
		all = append(all, compiled)
	}
	return all, nil
}

// addKeyValue adds the contract of Put and Get.
func (x *simulation) addKeyValue() error {
	x.keyValue.Optional = trueKeys(map[string]bool{
		call.Delete: x.Delete != nil, call.CompareAndSet: x.CompareAndSet != nil,
		call.PutBatch: x.PutBatch != nil, call.GetBatch: x.GetBatch != nil,
	})
	switch {
	case x.Put == nil && (len(x.keyValue.Optional) > 0 || x.GetFrom != nil):
		return errors.New("the functions Delete, CompareAndSet, PutBatch, GetBatch and GetFrom need Put and Get")
	case x.Evicts && x.GetFrom != nil:
		return errors.New("servers that evict keys need not agree; remove either Evicts or GetFrom")
	case x.GetFrom != nil:
		x.contracts = append(x.contracts, contract.Replicated{KeyValue: x.keyValue})
	case x.Put != nil:
		x.contracts = append(x.contracts, x.keyValue)
	}
	return nil
}

// testable is what every Contract is outside the simulator.
type testable interface {
	workload(Durability) (contract.Contract, error)
}

// allowUnsyncedWrites has the first method of each Contract that ShowsUnsyncedWrites applies to.
var allowUnsyncedWrites = []string{call.Execute, call.LogAppend, call.Publish, call.ReplicaPut}

func (x *simulation) addContracts() error {
	var seen []string
	for i, c := range x.Contracts {
		if c == nil {
			return fmt.Errorf("the scenario's Contracts[%d] is nil", i)
		}
		workload, err := c.(testable).workload(x.Durability)
		if err != nil {
			return fmt.Errorf("in Contracts[%d]: %w", i, err)
		}
		kind := workload.Methods()[0]
		if _, ok := workload.(contract.Freeform); ok {
			kind = call.FreeformCheck
		}
		if x.Open != nil && slices.Contains([]string{call.FeedPut, call.ReplicaPut}, kind) {
			return fmt.Errorf("in Contracts[%d]: %s needs a process for each client or replica, but with Open all calls share one; use Servers", i, kind)
		}
		if slices.Contains(seen, kind) {
			return fmt.Errorf("in Contracts[%d]: the scenario already has a contract with %s", i, kind)
		}
		seen, x.contracts = append(seen, kind), append(x.contracts, workload)

		// Beside a contract that it does weaken, an option is no error.
		const notice = "warning: %s has no meaning for Contracts[%d], which is checked without it"
		if x.Evicts && kind != call.Execute {
			x.ignoredOptions = append(x.ignoredOptions, fmt.Sprintf(notice, "Evicts", i))
		}
		if x.ShowsUnsyncedWrites && !slices.Contains(allowUnsyncedWrites, kind) {
			x.ignoredOptions = append(x.ignoredOptions, fmt.Sprintf(notice, "ShowsUnsyncedWrites", i))
		}
	}

	has := func(kinds ...string) bool {
		return x.Put != nil || slices.ContainsFunc(seen, func(kind string) bool { return slices.Contains(kinds, kind) })
	}
	switch {
	case x.Evicts && !has(call.Execute):
		return errors.New("the field Evicts applies only to Put and Get and to Transactions, which the scenario lacks")
	case x.ShowsUnsyncedWrites && !has(allowUnsyncedWrites...):
		return errors.New("the field ShowsUnsyncedWrites cannot weaken a Feed, whose watchers could not resume, or a contract of your own")
	}
	return nil
}

func (c Transactions) workload(Durability) (contract.Contract, error) {
	var options isolation.Options
	switch c.Isolation {
	case Serializable:
		options.Level = isolation.Serializable
	case SnapshotIsolation:
		options.Level, options.LevelName = isolation.RepeatableRead, "snapshot isolation"
	case ReadCommitted:
		options.Level = isolation.ReadCommitted
	}
	if c.Execute == nil || options.Level == 0 {
		return nil, errors.New("a Transactions needs Execute, and an Isolation of Serializable, SnapshotIsolation or ReadCommitted")
	}
	if c.RealTime {
		options.Order = isolation.RealTime
	}
	return contract.Transactions{Options: options}, nil
}

func (c Log) workload(Durability) (contract.Contract, error) {
	if c.Append == nil || c.Read == nil {
		return nil, errors.New("a Log needs Append and Read")
	}
	return contract.Log{AllowDuplicates: c.AllowDuplicates}, nil
}

func (c Queue) workload(Durability) (contract.Contract, error) {
	if c.Publish == nil || c.Receive == nil {
		return nil, errors.New("a Queue needs Publish and Receive")
	}
	return contract.Queue{Acks: c.Ack != nil, Ordered: c.Ordered, AllowDuplicates: c.AllowDuplicates}, nil
}

func (c Feed) workload(d Durability) (contract.Contract, error) {
	switch {
	case c.Put == nil || c.Watch == nil:
		return nil, errors.New("a Feed needs Put and Watch")
	case d != DurabilityFull:
		return nil, errors.New("a Feed needs DurabilityFull, because no watcher can resume after a lost revision; " +
			"for a server without a disk, skip the crash faults")
	}
	return contract.Feed{Deletes: c.Delete != nil}, nil
}

func (c Convergence) workload(Durability) (contract.Contract, error) {
	if c.Put == nil || c.Get == nil {
		return nil, errors.New("a Convergence needs Put and Get")
	}
	return contract.Convergence{}, nil
}

func (c Freeform) workload(Durability) (contract.Contract, error) {
	var workload contract.Freeform
	for _, name := range slices.Sorted(maps.Keys(c.Clients)) {
		if c.Clients[name] == nil {
			return nil, fmt.Errorf("the Freeform's client %q is nil", name)
		}
		workload.Clients = append(workload.Clients, call.Freeform(name))
	}
	if len(c.Clients) == 0 || c.Check == nil {
		return nil, errors.New("a Freeform needs Clients and Check")
	}
	return workload, nil
}

func (c Custom[In, Out]) workload(d Durability) (contract.Contract, error) {
	hasModel := c.Model.Step != nil || c.Model.StepContext != nil
	switch {
	case c.Name == "" || c.Generate == nil || c.Do == nil || len(c.Final) == 0:
		return nil, errors.New("a Custom needs Name, Generate, Do and Final")
	case hasModel != (c.Model.Init != nil) || !hasModel && c.Check == nil:
		return nil, errors.New("a Custom needs Check, or a Model with Init and Step")
	case c.Model.PartitionEvent != nil && c.Model.Partition == nil:
		return nil, errors.New("the Model has PartitionEvent, but histories consist of operations: give it Partition")
	case hasModel && d != DurabilityFull:
		return nil, errors.New("a Model needs DurabilityFull; skip the crash faults, or use Check")
	}
	for _, t := range []reflect.Type{reflect.TypeFor[In](), reflect.TypeFor[Out]()} {
		if err := checkJSON(t, map[reflect.Type]bool{}); err != nil {
			return nil, fmt.Errorf("%v cannot travel to a client as JSON: %w", t, err)
		}
	}
	workload := contract.Custom[In, Out]{Name: c.Name, Generate: c.Generate, Final: c.Final, Model: c.Model}
	if c.Check != nil {
		workload.Judge = func(ops []contract.Operation[In, Out]) error {
			var history []Operation[In, Out]
			for _, o := range ops {
				history = append(history, Operation[In, Out](o))
			}
			return c.Check(history)
		}
	}
	return workload, nil
}

// checkJSON returns an error if JSON would silently drop or change a part of a value of type t.
func checkJSON(t reflect.Type, seen map[reflect.Type]bool) (err error) {
	pointer := reflect.PointerTo(t)
	decodesItself := pointer.Implements(reflect.TypeFor[json.Unmarshaler]()) ||
		pointer.Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
	if seen[t] || decodesItself {
		return nil
	}
	seen[t] = true
	switch t.Kind() {
	case reflect.Interface, reflect.Chan, reflect.Func:
		return fmt.Errorf("%v is not a concrete data type", t)
	case reflect.Array, reflect.Slice, reflect.Pointer, reflect.Map:
		return checkJSON(t.Elem(), seen)
	case reflect.Struct:
		for field := range t.Fields() {
			if !field.IsExported() && (!field.Anonymous || field.Type.Kind() != reflect.Struct) {
				return fmt.Errorf("field %s is not exported", field.Name)
			}
			err = cmp.Or(err, checkJSON(field.Type, seen))
		}
	}
	return err
}
