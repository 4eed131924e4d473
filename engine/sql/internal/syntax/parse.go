// Package syntax wraps the SQL parser. It bounds the parser's work, and checks
// that every part of a parse tree is used.
package syntax

import (
	"errors"
	"strings"

	"github.com/sqlc-dev/oliphant"
	"github.com/sqlc-dev/oliphant/ast"
	"github.com/sqlc-dev/oliphant/parser"

	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/types"
)

// The parser recurses without a limit, and its backtracking is exponential in the
// depth of some brackets.
const (
	maxQueryBytes = 16 << 20
	maxTokens     = 1 << 20 // each takes hundreds of bytes in the parser and the plan
	maxDepth      = 100     // of brackets
	maxChain      = 4000    // tokens on the way from the root of a tree to a leaf
	maxReparsed   = 1 << 20 // tokens, beyond reparseFactor times the query's
	reparseFactor = 4
)

// Parse parses statements separated by semicolons.
func Parse(text string) ([]*ast.RawStmt, error) {
	if len(text) > maxQueryBytes {
		return nil, tooLong(text)
	}
	if err := types.CheckEncoding([]byte(text)); err != nil {
		return nil, err
	}
	if len(text) > maxChain || strings.Count(text, "(")+strings.Count(text, "[") > 4 {
		if err := checkNesting(text); err != nil {
			return nil, err
		}
	}
	tree, err := oliphant.Parse(text)
	if err != nil {
		return nil, syntaxError(err)
	}
	return tree.Stmts, nil
}

// TreeBytes estimates the memory of a query's parse tree and literals without parsing
// it. It fails if the query is too long for Parse.
func TreeBytes(text string) (int, error) {
	const tokenBytes, copiesOfText = 320, 4
	if len(text) > maxQueryBytes {
		return 0, tooLong(text)
	}
	tokens := estimateTokens(text)
	if tokens > maxTokens {
		return 0, tooManyTokens()
	}
	return tokens*tokenBytes + copiesOfText*len(text), nil
}

// ParserBytes returns the memory that Parse needs only while it runs. The parser allocates
// 40 bytes for every third byte of the text, even within a literal.
func ParserBytes(text string) int { return 14 * len(text) }

func tooLong(text string) error {
	return pgerr.New(pgerr.LimitExceeded, "query has %d bytes, the limit is %d", len(text), maxQueryBytes)
}

func tooManyTokens() error {
	return pgerr.New(pgerr.LimitExceeded, "query has more than %d tokens", maxTokens).WithHint("Split the statement, or load the rows with COPY.")
}

func syntaxError(err error) error {
	e := pgerr.New(pgerr.SyntaxError, "%v", err)
	if cause, ok := errors.AsType[*parser.Error](err); ok {
		e.Position = cause.Cursorpos
	}
	return e
}

// scan returns the tokens of text without comments.
func scan(text string) ([]*ast.ScanToken, error) {
	if len(text) > maxTokens && estimateTokens(text) > maxTokens {
		return nil, tooManyTokens()
	}
	result, err := oliphant.Scan(text)
	if err != nil {
		return nil, syntaxError(err)
	}
	tokens := result.Tokens[:0]
	for _, t := range result.Tokens {
		if t.Token != ast.Token_SQL_COMMENT && t.Token != ast.Token_C_COMMENT {
			tokens = append(tokens, t)
		}
	}
	return tokens, nil
}

// bracket is the state of checkNesting within one pair of brackets.
type bracket struct {
	base   int // chain length to which a comma returns
	chain  int
	parses int64 // how often the parser may visit each token
}

func checkNesting(text string) error {
	tokens, err := scan(text)
	if err != nil {
		return err
	}
	budget := int64(maxReparsed + reparseFactor*len(tokens))
	stack := []bracket{{parses: 1}}
	for i, t := range tokens {
		top := &stack[len(stack)-1]
		top.chain++
		budget -= top.parses
		switch t.Token {
		case ast.Token_ASCII_40, ast.Token_ASCII_91: // ( [
			inner := bracket{base: top.chain, chain: top.chain, parses: top.parses}
			if mayBacktrack(tokens, i) {
				inner.parses *= 2
			}
			stack = append(stack, inner)
		case ast.Token_ASCII_41, ast.Token_ASCII_93: // ) ]
			stack = stack[:max(1, len(stack)-1)]
		case ast.Token_ASCII_44: // ,
			top.chain = top.base
		case ast.Token_ASCII_59: // ;
			if len(stack) == 1 {
				top.base, top.chain = 0, 0
			}
		case ast.Token_UNION, ast.Token_INTERSECT, ast.Token_EXCEPT: // nest across commas
			top.base++
		case ast.Token_ATOMIC: // nests across semicolons
			stack = append(stack, *top)
		}
		if len(stack) > maxDepth || top.chain > maxChain || budget < 0 {
			return pgerr.New(pgerr.TooComplex, "statement is nested too deeply at byte %d", t.Start).
				WithHint("Use fewer levels of parentheses and shorter expressions.")
		}
	}
	return nil
}

// mayBacktrack reports whether the parser may read the bracket at i twice: it follows
// a function with special syntax, such as substring, or may open a subquery.
func mayBacktrack(tokens []*ast.ScanToken, i int) bool {
	if i > 0 && tokens[i-1].KeywordKind == ast.KeywordKind_COL_NAME_KEYWORD {
		return true
	}
	for _, t := range tokens[i:min(i+maxDepth+1, len(tokens))] {
		if t.Token != ast.Token_ASCII_40 {
			return t.Token == ast.Token_SELECT || t.Token == ast.Token_VALUES || t.Token == ast.Token_TABLE || t.Token == ast.Token_WITH
		}
	}
	return false
}
