// Package script parses and runs scripts in pgbench's syntax: SQL with :variables,
// and the commands \set, \gset, \sleep, \if, \elif, \else and \endif.
package script

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"tornpage/internal/sysmem"
	"tornpage/internal/textin"
	"tornpage/internal/textin/linelimit"
)

// Limits on a file, which bound the time and memory for parsing it.
const (
	maxStatementBytes = 16 << 20 // also of a line; the engine accepts no longer query
	maxErrors         = 10_000
	memoryPerCommand  = 4000 // estimated, in a growing slice and for several parses of the file
)

type commandKind int

const (
	sqlCommand commandKind = iota
	setCommand
	sleepCommand
	jumpCommand // to target, unless it has an expression that is true
)

// Dialect says which program's rules apply to variables.
type Dialect int

// The dialects.
const (
	Pgbench Dialect = iota // :name is replaced even inside quotes, so that ':name' gives a string
	Psql                   // quoted text stays as it is
)

// Statement is a SQL statement of a script.
type Statement struct {
	Text     string
	CopyData string   // the lines that follow COPY FROM STDIN
	Params   [][]byte // set if variables are sent as parameters
	Stored   bool     // \gset follows
}

type command struct {
	Statement
	kind   commandKind
	line   int
	name   string // the variable of \set, or the prefix of \gset
	expr   expression
	unit   time.Duration
	target int

	references []reference // the variables in Text
}

// Script is a parsed script. Any number of Interpreters can share it.
type Script struct {
	file     string
	commands []command
}

// Statements returns the text of each SQL statement.
func (s *Script) Statements() (texts []string) {
	for _, c := range s.commands {
		if c.kind == sqlCommand {
			texts = append(texts, c.Text)
		}
	}
	return texts
}

// LineError is an error in a line of a script.
type LineError struct {
	File string
	Line int
	Err  error
}

func (e *LineError) Error() string { return fmt.Sprintf("%s:%d: %v", e.File, e.Line, e.Err) }

func (e *LineError) Unwrap() error { return e.Err }

func (s *Script) locate(line int, err error) *LineError { return &LineError{s.file, line, err} }

// conditional is an \if whose \endif has not been read.
type conditional struct {
	line  int
	test  int   // the jump that skips the current branch; -1 after \else
	exits []int // the jumps at the ends of earlier branches
}

type parser struct {
	Script
	scanner
	dialect   Dialect
	dump      bool // the file contains the output of pg_dump
	open      []conditional
	databases int // \connect commands so far
}

// Parse parses a pgbench script and returns its first error. The name of its file is used in errors.
func Parse(file, text string) (*Script, error) {
	s, errs := ParseAll(file, text, Pgbench)
	if len(errs) > 0 {
		return nil, errs[0]
	}
	return s, nil
}

// ParseAll is Parse, but continues after errors. A script that has any can be surveyed, but not run.
func ParseAll(file, contents string, dialect Dialect) (_ *Script, errs []*LineError) {
	p := &parser{Script: Script{file: file}, dialect: dialect}
	if long, ok := errors.AsType[*linelimit.Error](linelimit.Check(contents, maxStatementBytes)); ok {
		err := fmt.Errorf("the line is longer than %d MiB, which is the limit", long.Limit>>20)
		return &p.Script, []*LineError{p.locate(long.Line, err)}
	}
	text, err := textin.ToUTF8(contents)
	if err != nil {
		return &p.Script, []*LineError{p.locate(1, err)}
	}

	p.scanner, p.dump = newScanner(text), strings.Contains(text, "-- PostgreSQL database dump")
	for p.skipSpace(); p.rest != ""; p.skipSpace() {
		line, parse := p.line, p.parseSQL
		if p.rest[0] == '\\' {
			parse = p.parseMeta
		}
		if err := parse(); p.encodingErr != nil {
			return &Script{file: file}, append(errs, p.locate(p.encodingErr.Line, p.encodingErr.Err))
		} else if err != nil {
			errs = append(errs, p.locate(line, err))
		}
		if err := sysmem.Check(memoryPerCommand * int64(len(p.commands))); err != nil {
			err = fmt.Errorf("a file with so many statements %w; load rows with COPY", err)
			return &Script{file: file}, []*LineError{p.locate(line, err)}
		} else if len(errs) == maxErrors {
			return &p.Script, append(errs, p.locate(line, fmt.Errorf("stopped reading after %d errors", maxErrors)))
		}
	}
	if len(p.open) > 0 {
		errs = append(errs, p.locate(p.open[0].line, errors.New(`\if without \endif`)))
	}
	return &p.Script, errs
}

var (
	copyFromStdin = regexp.MustCompile(`(?is)^copy\b.*\bfrom\s+stdin\b`)
	metaSyntax    = regexp.MustCompile(`(?s)^\\(\S*)\s*(.*?)\s*$`)
	setSyntax     = regexp.MustCompile(`(?s)^(` + variableName + `)\s+(.+)$`)
	sleepSyntax   = regexp.MustCompile(`^(\d+|:` + variableName + `)\s*(us|ms|s)?$`)
)

func (p *parser) parseSQL() (err error) {
	c := command{kind: sqlCommand, line: p.line}
	if c.Text, err = p.statement(); err != nil || c.Text == "" {
		return err
	}
	if copyFromStdin.MatchString(c.Text) {
		c.CopyData, err = p.copyData()
	} else if m := setEncoding.FindStringSubmatch(c.Text); m != nil {
		c.Text = "SET client_encoding = 'UTF8'" // the server accepts no other
		p.declareEncoding(m[1])
	}
	c.references = findReferences(c.Text, p.dialect == Pgbench)
	p.commands = append(p.commands, c)
	return err
}

func (p *parser) parseMeta() (err error) {
	c := command{line: p.line}
	words := metaSyntax.FindStringSubmatch(p.metaLine())
	switch name, args := strings.ToLower(words[1]), words[2]; name {
	case "set":
		parts := setSyntax.FindStringSubmatch(args)
		if parts == nil {
			return errors.New(`expected \set NAME EXPRESSION`)
		}
		c.kind, c.name = setCommand, parts[1]
		c.expr, err = parseExpression(parts[2])
	case "sleep":
		parts := sleepSyntax.FindStringSubmatch(args)
		if parts == nil {
			return errors.New(`expected \sleep NUMBER [us|ms|s]`)
		}
		c.kind = sleepCommand
		c.unit, _ = time.ParseDuration("1" + cmp.Or(parts[2], "s"))
		c.expr, err = parseExpression(parts[1])
	case "gset":
		last := len(p.commands) - 1
		if last < 0 || p.commands[last].kind != sqlCommand || p.commands[last].Stored || len(strings.Fields(args)) > 1 {
			return errors.New(`expected a SQL statement followed by \gset [PREFIX]`)
		}
		p.commands[last].Stored, p.commands[last].name = true, args
		return nil
	case "if", "elif", "else", "endif":
		return p.parseBranch(c.line, name, args)
	case "restrict", "unrestrict": // pg_dump's guard against commands hidden in a dump
		return nil
	case "encoding":
		p.declareEncoding(args)
		return nil
	case "connect":
		return p.parseConnect()
	default:
		return fmt.Errorf(`\%.40s is not supported; the commands are \set, \gset, \sleep, \if, \elif, \else and \endif`, name)
	}
	p.commands = append(p.commands, c)
	return err
}

// parseConnect accepts the command with which pg_dump --create enters its database.
func (p *parser) parseConnect() error {
	p.databases++
	if !p.dump || p.databases > 1 {
		return errors.New(`\connect is supported only in a dump of one database`)
	}
	return nil
}

// parseBranch translates one keyword of a conditional into jumps.
func (p *parser) parseBranch(line int, keyword, args string) error {
	if keyword == "if" {
		p.open = append(p.open, conditional{line: line, test: -1})
	} else if len(p.open) == 0 {
		return fmt.Errorf(`\%s without \if`, keyword)
	}
	block := &p.open[len(p.open)-1]
	if block.test >= 0 {
		block.exits = append(block.exits, len(p.commands))
		p.commands = append(p.commands, command{kind: jumpCommand, line: line})
		p.commands[block.test].target, block.test = len(p.commands), -1
	} else if keyword == "elif" || keyword == "else" {
		return fmt.Errorf(`\%s after \else`, keyword)
	}
	switch {
	case keyword == "if" || keyword == "elif":
		condition, err := parseExpression(args)
		block.test = len(p.commands)
		p.commands = append(p.commands, command{kind: jumpCommand, line: line, expr: condition})
		return err
	case args != "":
		return fmt.Errorf(`\%s takes no argument`, keyword)
	case keyword == "endif":
		for _, exit := range block.exits {
			p.commands[exit].target = len(p.commands)
		}
		p.open = p.open[:len(p.open)-1]
	}
	return nil
}
