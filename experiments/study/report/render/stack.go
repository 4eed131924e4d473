package render

import (
	"gonum.org/v1/plot"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

// layer is a series of a stacked chart: the area between two heights.
type layer struct {
	on        *plotted
	role      int // of the colour
	low, high [][2]float64
}

// layers stacks the series of a chart; nil: it is no stack.
func (p *plotted) layers() (all []layer) {
	if !p.Stacked {
		return nil
	}
	var heights []float64 // by number of the point
	for _, s := range p.Series {
		if s.Dashed {
			continue
		}
		l := layer{on: p, role: roleSeries + len(all)%palette}
		for i, v := range s.Points {
			if i == len(heights) {
				heights = append(heights, 0)
			}
			l.low = append(l.low, [2]float64{v[0], heights[i]})
			heights[i] += v[1]
			l.high = append(l.high, [2]float64{v[0], heights[i]})
		}
		all = append(all, l)
	}
	return all
}

// looks are those of the chart's series. An area's is that of its legend.
func (p *plotted) looks() []look {
	if !p.Stacked {
		return looksOf(p.Series)
	}
	var looks []look
	areas := 0
	for _, s := range p.Series {
		if s.Dashed {
			looks = append(looks, look{role: roleInk, line: true, dashed: true})
			continue
		}
		looks = append(looks, look{role: roleSeries + areas%palette, marker: square, size: 4})
		areas++
	}
	return looks
}

// Plot draws the area, and the line above it.
func (l layer) Plot(c draw.Canvas, p *plot.Plot) {
	if len(l.high) == 0 {
		return
	}
	x, y := p.Transforms(&c)
	place := func(all [][2]float64) (at []vg.Point) {
		for _, v := range all {
			at = append(at, snap(vg.Point{X: x(l.on.x.at(v[0])), Y: y(l.on.y.at(v[1]))}, fine))
		}
		return at
	}
	top, bottom := place(l.high), place(l.low)
	var area, edge vg.Path
	edge.Move(top[0])
	area.Move(top[0])
	for _, q := range top[1:] {
		edge.Line(q)
		area.Line(q)
	}
	for i := range bottom {
		area.Line(bottom[len(bottom)-1-i])
	}
	area.Close()
	c.SetColor(roleColour(l.role))
	c.Fill(area)
	c.SetColor(roleColour(roleInk))
	c.SetLineWidth(0.4)
	c.Stroke(edge)
}
