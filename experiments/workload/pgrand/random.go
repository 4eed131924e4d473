// Package pgrand has the random distributions and hash functions of pgbench.
//
// This package is not supported API and may change in any release.
package pgrand

import (
	"math"
	"math/bits"
)

// Source is xoroshiro128** (Blackman and Vigna), as in pg_prng.c.
type Source struct{ a, b uint64 }

// New fills the state through splitmix64 (Steele, Lea, Flood).
func New(seed uint64) Source {
	split := func() uint64 {
		seed += 0x9E3779B97F4A7C15
		v := seed
		v = (v ^ v>>30) * 0xBF58476D1CE4E5B9
		v = (v ^ v>>27) * 0x94D049BB133111EB
		return v ^ v>>31
	}
	r := Source{a: split(), b: split()}
	if r == (Source{}) { // a fixed point; Knuth's LCG parameters instead
		r = Source{0x5851F42D4C957F2D, 0x14057B7EF767814F}
	}
	return r
}

// Client0 is the state that expressions of client 0's script draw from.
func Client0(seed uint64) Source {
	base := New(seed)
	return New(base.next())
}

func (r *Source) next() uint64 {
	a := r.a
	x := r.b ^ a
	r.a = bits.RotateLeft64(a, 24) ^ x ^ x<<16
	r.b = bits.RotateLeft64(x, 37)
	return bits.RotateLeft64(a*5, 7) * 9
}

// Between is uniform from low to high.
func (r *Source) Between(low, high int64) int64 {
	if high <= low {
		return low
	}
	span := uint64(high - low)
	for {
		if v := r.next() >> bits.LeadingZeros64(span); v <= span {
			return low + int64(v)
		}
	}
}

// fraction is uniform in [0, 1), of 52 bits.
func (r *Source) fraction() float64 { return math.Ldexp(float64(r.next()>>12), -52) }

// Zipfian is from 1 to n with exponent s above 1: Devroye, "Non-Uniform Random
// Variate Generation", 1986, page 550. The conversions keep products from being
// fused with sums on machines that can.
func (r *Source) Zipfian(n int64, s float64) int64 {
	if n <= 1 {
		return 1
	}
	b := math.Pow(2, s-1)
	for {
		u, v := r.fraction(), r.fraction()
		x := math.Floor(math.Pow(u, -1/(s-1)))
		t := math.Pow(1+1/x, s-1)
		if float64(float64(v*x)*(t-1))/(b-1) <= t/b && x <= float64(n) {
			return int64(x)
		}
	}
}

// Permute maps 0 to size-1 to themselves, by seed.
func Permute(value, size int64, seed uint64) int64 {
	if size < 2 {
		return 0
	}
	r := New(seed)
	n := uint64(size)
	v := uint64(value) % n
	width := bits.Len64(n) - 1
	mask := uint64(1)<<width - 1
	mix := func(v uint64) uint64 {
		m, x := r.next()&mask|1, r.next()&mask
		if v > mask {
			return v
		}
		v = (v*m ^ x) & mask
		return v<<1&mask | v>>(width-1)
	}
	for range 6 {
		v = mix(v)
		v = n - 1 - mix(n-1-v)
		v = (v + uint64(r.Between(0, size-1))) % n
	}
	return int64(v)
}

// Exponential draws from 1 to n, where 1 is about exp(parameter) times as likely as n.
func (r *Source) Exponential(n int64, parameter float64) int64 {
	tail := math.Exp(-parameter)
	return rank(n, -math.Log(tail+float64((1-tail)*(1-r.fraction())))/parameter)
}

// Gaussian draws from 1 to n, which lie parameter standard deviations from the mean.
func (r *Source) Gaussian(n int64, parameter float64) int64 {
	for {
		radius := math.Sqrt(-2 * math.Log(1-r.fraction())) // Box-Muller transform
		if z := float64(radius * math.Sin(2*math.Pi*(1-r.fraction()))); math.Abs(z) < parameter {
			return rank(n, (z+parameter)/(2*parameter))
		}
	}
}

// rank maps a fraction to a number from 1 to n.
func rank(n int64, fraction float64) int64 { return 1 + max(0, min(n-1, int64(float64(n)*fraction))) }

// FNV1a hashes the little-endian bytes of value, with the seed mixed into the offset basis.
func FNV1a(value, seed uint64) uint64 {
	hash := 0xcbf29ce484222325 ^ seed
	for i := range 8 {
		hash = (hash ^ value>>(8*i)&0xff) * 0x100000001b3
	}
	return hash
}

// Murmur2 is MurmurHash64A (Appleby) of one word.
func Murmur2(value, seed uint64) uint64 {
	multiplier := uint64(0xc6a4a7935bd1e995)
	fold := func(x uint64) uint64 { return x ^ x>>47 }
	hash := (seed ^ 8*multiplier ^ fold(value*multiplier)*multiplier) * multiplier
	return fold(fold(hash) * multiplier)
}
