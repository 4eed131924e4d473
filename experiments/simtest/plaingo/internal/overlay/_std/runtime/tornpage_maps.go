package runtime

import (
	"internal/abi"
	"unsafe"
)

// simHash hashes a map key without using addresses, which differ between runs.
//
//go:linkname simHash internal/runtime/maps.simHash
func simHash(typ *abi.MapType, key unsafe.Pointer, seed uintptr) uintptr {
	if t := typ.Key; !t.Pointers() || t.Kind() == abi.String {
		return typ.Hasher(key, seed)
	}
	return simHashValue(typ.Key, key, seed)
}

//go:linkname sync_simHash internal/sync.simHash
func sync_simHash(typ *abi.MapType, key unsafe.Pointer, seed uintptr) uintptr {
	return simHash(typ, key, seed)
}

func simHashValue(t *_type, p unsafe.Pointer, h uintptr) uintptr {
	if !t.Pointers() || t.Equal == nil { // typehash panics for an unhashable type
		return typehash(t, p, h)
	}
	switch t.Kind() {
	case abi.Pointer, abi.Chan, abi.UnsafePointer:
		return uintptr(simMix(uint64(h) + simMix(simPointerNumber(*(*unsafe.Pointer)(p)))))
	case abi.Interface:
		e := (*eface)(p)
		dynamic := e._type
		if dynamic == nil {
			return h
		} else if len((*interfacetype)(unsafe.Pointer(t)).Methods) > 0 {
			dynamic = (*iface)(p).tab.Type
		}
		if dynamic.Equal == nil {
			panic(errorString("hash of unhashable type " + toRType(dynamic).string()))
		} else if dynamic.IsDirectIface() {
			return simHashValue(dynamic, unsafe.Pointer(&e.data), h)
		}
		return simHashValue(dynamic, e.data, h)
	case abi.Array:
		a := (*arraytype)(unsafe.Pointer(t))
		for i := range a.Len {
			h = simHashValue(a.Elem, add(p, i*a.Elem.Size_), h)
		}
		return h
	case abi.Struct:
		for _, f := range (*structtype)(unsafe.Pointer(t)).Fields {
			if !f.Name.IsBlank() {
				h = simHashValue(f.Typ, add(p, f.Offset), h)
			}
		}
		return h
	}
	return typehash(t, p, h)
}

// simPointers numbers pointers in the order in which maps first see them. It keeps
// their objects alive, because the garbage collector decides when an address is reused.
var simPointers simPointerTable

// simMappedPointers numbers the pointers into memory mappings. Linux decides whether it reuses
// their addresses, so their count differs between runs and must not shift the other numbers.
var simMappedPointers simPointerTable

type simPointerTable struct {
	slots []simPointer
	count uint64
}

type simPointer struct {
	p      unsafe.Pointer
	number uint64
}

func simPointerSlot(slots []simPointer, p unsafe.Pointer) *simPointer {
	for i := uintptr(p) * 0x9e3779b97f4a7c15 >> 32; ; i++ {
		if s := &slots[i&uintptr(len(slots)-1)]; s.p == p || s.p == nil {
			return s
		}
	}
}

func simPointerNumber(p unsafe.Pointer) uint64 {
	// A key that is stored in a map escapes to the heap, so no map holds a pointer into the stack.
	if stack := getg().stack; p == nil || stack.lo <= uintptr(p) && uintptr(p) < stack.hi {
		return 0
	}

	table := &simPointers
	inProgram := firstmoduledata.text <= uintptr(p) && uintptr(p) <= firstmoduledata.end
	if !inProgram && spanOf(uintptr(p)) == nil {
		table = &simMappedPointers
	}

	if 2*table.count >= uint64(len(table.slots)) {
		larger := make([]simPointer, max(1024, 2*len(table.slots)))
		for _, s := range table.slots {
			if s.p != nil {
				*simPointerSlot(larger, s.p) = s
			}
		}
		table.slots = larger
	}
	s := simPointerSlot(table.slots, p)
	if s.p == nil {
		table.count++
		*s = simPointer{p, table.count}
	}
	return s.number
}
