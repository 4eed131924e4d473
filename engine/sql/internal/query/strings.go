package query

import (
	"bytes"
	"crypto/md5"
	"fmt"
	"slices"
	"unicode/utf8"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/types"
)

func stringFunction(name string) []overload {
	const text, integer, bytea = types.Text, types.Int4, types.Bytea
	mapping := func(f func([]byte) []byte) []overload {
		return signature(text, func(_ *execution, args []row.Value) row.Value { return types.NewText(f(args[0].B)) }, text)
	}
	switch name {
	case "length":
		return slices.Concat(signature(integer, charLength, text), signature(integer, byteLength, bytea), signature(integer, nil, bytea, text))
	case "char_length", "character_length":
		return signature(integer, charLength, text)
	case "octet_length":
		return slices.Concat(signature(integer, byteLength, text), signature(integer, byteLength, types.Char), signature(integer, byteLength, types.Bytea))
	case "lower":
		return mapping(func(s []byte) []byte { return changeCase(s, 'A') })
	case "upper":
		return mapping(func(s []byte) []byte { return changeCase(s, 'a') })
	case "md5":
		hash := mapping(func(s []byte) []byte { return fmt.Appendf(nil, "%x", md5.Sum(s)) })
		return slices.Concat(hash, signature(text, hash[0].call, bytea))
	case "btrim":
		return trimming(bytes.Trim)
	case "ltrim":
		return trimming(bytes.TrimLeft)
	case "rtrim":
		return trimming(bytes.TrimRight)
	case "substring": // the forms with patterns come first, so that '2' is not taken for a position
		return slices.Concat(signature(text, nil, text, text), signature(text, nil, text, text, text), stringFunction("substr"))
	case "substr":
		return slices.Concat(signature(text, substring, text, integer), signature(text, substring, text, integer, integer),
			signature(bytea, substring, bytea, integer), signature(bytea, substring, bytea, integer, integer))
	case "left":
		return signature(text, leftPart, text, integer)
	case "right":
		return signature(text, rightPart, text, integer)
	case "strpos":
		return signature(integer, position, text, text)
	case "position":
		return slices.Concat(signature(integer, position, text, text), signature(integer, position, bytea, bytea))
	case "repeat":
		return signature(text, repeat, text, integer)
	case "replace":
		return signature(text, replace, text, text, text)
	}
	return nil
}

func checkLength(size int64) error {
	if size > maxValueBytes {
		return pgerr.New(pgerr.LimitExceeded, "a value of %d bytes exceeds the limit of %d", size, maxValueBytes)
	}
	return nil
}

// changeCase flips the case of the ASCII letters from first, 'a' or 'A', on.
func changeCase(s []byte, first byte) []byte {
	s = bytes.Clone(s)
	for i, c := range s {
		if c-first < 26 {
			s[i] ^= 'a' - 'A'
		}
	}
	return s
}

func charLength(_ *execution, args []row.Value) row.Value {
	return row.NewInt4(int32(utf8.RuneCount(args[0].B)))
}

func byteLength(_ *execution, args []row.Value) row.Value { return row.NewInt4(int32(len(args[0].B))) }

func trimming(trim func([]byte, string) []byte) []overload {
	call := func(_ *execution, args []row.Value) row.Value {
		if len(args) > 1 {
			return types.NewText(trim(args[0].B, string(args[1].B)))
		}
		return types.NewText(trim(args[0].B, " "))
	}
	return slices.Concat(signature(types.Text, call, types.Text), signature(types.Text, call, types.Text, types.Text),
		signature(types.Bytea, nil, types.Bytea, types.Bytea))
}

func substring(x *execution, args []row.Value) row.Value {
	s, skip, offset := args[0].B, args[1].N-1, types.CharOffset
	if args[0].Kind == row.Bytea {
		offset = func(s []byte, n int64) int { return int(min(max(n, 0), int64(len(s)))) }
	}
	if len(args) > 2 {
		if args[2].N < 0 {
			x.Fail(pgerr.SubstringError, "negative substring length not allowed")
		}
		s = s[:offset(s, skip+args[2].N)]
	}
	return row.Value{Kind: args[0].Kind, B: s[offset(s, skip):]}
}

func leftPart(_ *execution, args []row.Value) row.Value {
	s, count := args[0].B, args[1].N
	if count < 0 {
		count += int64(utf8.RuneCount(s))
	}
	return types.NewText(s[:types.CharOffset(s, count)])
}

func rightPart(_ *execution, args []row.Value) row.Value {
	s, skip := args[0].B, -args[1].N
	if skip <= 0 {
		skip += int64(utf8.RuneCount(s))
	}
	return types.NewText(s[types.CharOffset(s, skip):])
}

func position(_ *execution, args []row.Value) row.Value {
	if before, _, found := bytes.Cut(args[0].B, args[1].B); found && args[0].Kind == row.Bytea {
		return row.NewInt4(int32(len(before) + 1))
	} else if found {
		return row.NewInt4(int32(utf8.RuneCount(before) + 1))
	}
	return row.NewInt4(0)
}

func repeat(x *execution, args []row.Value) row.Value {
	count := max(args[1].N, 0)
	if !x.Check(checkLength(count * int64(len(args[0].B)))) {
		return row.Value{}
	}
	return types.NewText(bytes.Repeat(args[0].B, int(count)))
}

func replace(x *execution, args []row.Value) row.Value {
	s, from, to := args[0].B, args[1].B, args[2].B
	if len(from) == 0 || !x.Check(checkLength(int64(len(s))+int64(bytes.Count(s, from))*int64(len(to)-len(from)))) {
		return args[0]
	}
	return types.NewText(bytes.ReplaceAll(s, from, to))
}

func (b *binder) concat(args []*expr) *expr {
	for i := range args {
		args[i] = b.known(args[i])
	}
	return newExpr("concat", types.Text, args, func(x *execution) row.Value {
		var s []byte
		for _, arg := range args {
			if v := arg.eval(x); !v.IsNull() && x.Check(checkLength(int64(len(s)+len(v.B)))) {
				s = arg.Type.AppendIn(x.Zone, s, v, false)
			}
		}
		return types.NewText(s)
	})
}
