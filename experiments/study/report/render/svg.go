package render

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
	"gonum.org/v1/plot/vg/vgsvg"
)

// picture draws on a canvas of the size and gives its SVG, to be set into HTML:
// with open, its first tag with what belongs into it, and with classes in the
// place of colours.
func picture(w, h vg.Length, open string, f func(draw.Canvas)) (string, error) {
	c := vgsvg.NewWith(vgsvg.UseWH(w, h))
	f(draw.New(c))
	var b bytes.Buffer
	if _, err := c.WriteTo(&b); err != nil {
		return "", fmt.Errorf("drawing: %w", err)
	}
	text := b.String()
	_, body, ok := strings.Cut(text, "<svg")
	if ok {
		_, body, ok = strings.Cut(body, ">")
	}
	if !ok {
		return "", fmt.Errorf("drawing: %.80q has no <svg ...>", text)
	}
	body, err := restyle(body)
	return fmt.Sprintf(`<svg viewBox="0 0 %g %g" %s`, float64(w), float64(h), open) + body, err
}

var styles = regexp.MustCompile(`\s*style="([^"]*)"`)

// restyle replaces style attributes: colours by classes of roles, fonts by
// those of the page.
func restyle(svg string) (string, error) {
	var err error
	svg = styles.ReplaceAllStringFunc(svg, func(attribute string) string {
		s, e := attributes(styles.FindStringSubmatch(attribute)[1])
		if e != nil && err == nil {
			err = e
		}
		return s
	})
	return svg, err
}

// attributes makes a style into attributes.
func attributes(style string) (string, error) {
	var classes []string
	var rest strings.Builder
	for declaration := range strings.SplitSeq(style, ";") {
		name, value, _ := strings.Cut(declaration, ":")
		switch name {
		case "fill", "stroke":
			if value == "none" {
				fmt.Fprintf(&rest, ` %s="none"`, name)
				continue
			}
			role, err := roleOf(value)
			if err != nil {
				return "", fmt.Errorf("drawing: %s: %w", declaration, err)
			}
			classes = append(classes, name[:1]+"-"+role)
		case "font-size", "stroke-width", "stroke-dasharray":
			fmt.Fprintf(&rest, ` %s="%s"`, name, strings.TrimSuffix(value, "px"))
		case "font-family", "font-variant", "font-weight", "font-style":
		default:
			return "", fmt.Errorf("drawing: %q is not expected in a style", declaration)
		}
	}
	text := rest.String()
	if len(classes) > 0 {
		text = fmt.Sprintf(` class="%s"`, strings.Join(classes, " ")) + text
	}
	return text, nil
}

// roleOf reads the role from a colour; see roleColour.
func roleOf(hex string) (string, error) {
	rgb, err := strconv.ParseUint(strings.TrimPrefix(hex, "#"), 16, 24)
	if err != nil {
		return "", err
	}
	switch role := int(rgb>>8&0xff) / roleStep; {
	case role == roleInk:
		return "ink", nil
	case role == roleMuted:
		return "muted", nil
	case role == roleGrid:
		return "grid", nil
	case role < roleSeries+palette:
		return "s" + strconv.Itoa(role-roleSeries), nil
	}
	return "", fmt.Errorf("no role has the colour %s", hex)
}

// escape makes text safe in XML.
func escape(s string) string {
	var b strings.Builder
	if err := xml.EscapeText(&b, []byte(s)); err != nil {
		panic(err) // a Builder takes everything
	}
	return b.String()
}

// plain drops what no font has.
func plain(s string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(s, "?"))
}
