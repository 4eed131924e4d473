package tornpage

import "math/big"

// significant is the level of the tests: below it, two counts are taken to
// differ.
const significant = 0.05

// fisher is Fisher's exact test, two-sided: how probable a table is, that is no
// more probable than a of n against b of m, if both have the same rate. Both
// counts are samples, and the server's are of three trials each, so that an
// approximation would not do; nor would the binomial interval of one of them,
// which takes the other for exact.
func fisher(a, n, b, m int) float64 {
	var left, right, sum, all, table, given big.Int
	k := int64(a + b)
	weight := func(into *big.Int, i int64) {
		left.Binomial(int64(n), i)
		right.Binomial(int64(m), k-i)
		into.Mul(&left, &right)
	}
	weight(&given, int64(a))
	for i := max(0, k-int64(m)); i <= min(k, int64(n)); i++ {
		weight(&table, i)
		all.Add(&all, &table)
		if table.Cmp(&given) <= 0 {
			sum.Add(&sum, &table)
		}
	}
	p, _ := new(big.Rat).SetFrac(&sum, &all).Float64()
	return p
}
