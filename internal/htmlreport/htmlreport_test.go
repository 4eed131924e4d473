package htmlreport

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTextIsEscaped(t *testing.T) {
	const body = `{{define "title"}}{{.}}{{end}}{{define "style"}}p { margin: 0; }{{end}}<p>{{.}}</p>`
	var out strings.Builder
	require.NoError(t, Template(body, nil).Execute(&out, "</title><script>"))

	html := out.String()
	require.Contains(t, html, "<title>&lt;/title&gt;&lt;script&gt;</title>")
	require.Contains(t, html, "<body>\n<p>&lt;/title&gt;&lt;script&gt;</p>\n</body>")
	require.Contains(t, html, "<style>"+CSS+"p { margin: 0; }</style>")
	require.Contains(t, html, `content="default-src 'none'; style-src 'unsafe-inline'"`)
}
