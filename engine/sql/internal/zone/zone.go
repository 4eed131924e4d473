// Package zone finds time zones by the names that PostgreSQL accepts.
//
// zoneinfo.zip is release 2025c of the IANA Time Zone Database, which is in the public domain.
// To update it, copy lib/time/zoneinfo.zip from a Go distribution. The package does not call
// time.LoadLocation, because that prefers the host's files and a run would depend on them.
package zone

import (
	"archive/zip"
	"cmp"
	_ "embed"
	"fmt"
	"io"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"tornpage/engine/sql/internal/pgerr"
)

// UTC is the name of the default zone.
const UTC = "UTC"

// Zone is an immutable time zone. A nil *Zone is UTC.
type Zone struct {
	name     string
	location *time.Location
}

// Name returns the name that SHOW prints and Load accepts.
func (z *Zone) Name() string {
	if z == nil {
		return UTC
	}
	return z.name
}

// StoredName is Name for the catalog, which leaves out UTC.
func (z *Zone) StoredName() string {
	if z == nil {
		return ""
	}
	return z.name
}

// Offset returns how far the zone's clocks are ahead of UTC at an instant.
func (z *Zone) Offset(instant time.Time) time.Duration {
	if z == nil {
		return 0
	}
	_, seconds := instant.In(z.location).Zone()
	return time.Duration(seconds) * time.Second
}

//go:embed zoneinfo.zip
var archive string

// files has the IANA zones by upper-case name.
var files = indexArchive()

func indexArchive() map[string]*zip.File {
	reader, err := zip.NewReader(strings.NewReader(archive), int64(len(archive)))
	if err != nil {
		panic(err)
	}

	index := map[string]*zip.File{}
	for _, file := range reader.File {
		index[strings.ToUpper(file.Name)] = file
	}
	return index
}

// maxHours bounds a fixed offset, as in PostgreSQL.
const maxHours = 167

// posixPattern matches a zone such as GMT-09:00, whose offset counts westward. The last group has any daylight saving time.
var posixPattern = regexp.MustCompile(`^(?:[A-Z]*|<[-+:\w]*>)([-+]?)(\d{1,3})(?::([0-5]?\d)(?::([0-5]?\d))?)?([A-Z<].*)?$`)

// Load finds a zone by its IANA name or its POSIX offset, in any case.
func Load(name string) (*Zone, error) {
	upper := strings.ToUpper(name)
	if upper == UTC {
		return nil, nil
	}
	if file := files[upper]; file != nil {
		return read(file)
	}

	match := posixPattern.FindStringSubmatch(upper)
	field := func(i int) int {
		n, _ := strconv.Atoi(match[i]) // an absent field is 0
		return n
	}
	if match == nil || field(2) > maxHours || match[5] != "" {
		return nil, pgerr.Unsupported("the time zone %.100q", name).WithHint("Use an IANA name, such as Asia/Tokyo, or a fixed offset.")
	}

	east := field(2)*3600 + field(3)*60 + field(4)
	if match[1] != "-" {
		east = -east
	}
	return &Zone{upper, time.FixedZone("", east)}, nil
}

func read(file *zip.File) (*Zone, error) {
	reader, err := file.Open()
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(reader)
	if err = cmp.Or(err, reader.Close()); err != nil {
		return nil, err
	}

	location, err := time.LoadLocationFromTZData(file.Name, data)
	return &Zone{file.Name, location}, err
}

// LoadSetting is Load for a value of TimeZone, where a plain number counts hours eastward.
func LoadSetting(value string) (*Zone, error) {
	hours, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
	if err != nil || !(math.Abs(hours) < maxHours+1) {
		return Load(value)
	}

	east := time.Duration(hours*3600) * time.Second
	offset := string(AppendOffset(nil, east))
	opposite := map[byte]string{'+': "-", '-': "+"}[offset[0]]
	return Load("<" + offset + ">" + opposite + offset[1:])
}

// abbreviations has the fixed offsets of Z, and of the abbreviations that are also names of zones.
var abbreviations = map[string]string{"Z": "0", "WET": "0", "CET": "-1", "MET": "-1", "EET": "-2", "EST": "5", "MST": "7", "HST": "10"}

// LoadOperand is Load for the operand of AT TIME ZONE, where an abbreviation hides the zone of the same name.
func LoadOperand(name string) (*Zone, error) {
	return Load(cmp.Or(abbreviations[strings.ToUpper(name)], name))
}

// AppendOffset appends an offset as +hh, with minutes and seconds only if it has them.
func AppendOffset(dst []byte, offset time.Duration) []byte {
	sign, seconds := '+', int(offset.Abs()/time.Second)
	if offset < 0 {
		sign = '-'
	}

	dst = fmt.Appendf(dst, "%c%02d", sign, seconds/3600)
	if seconds%3600 != 0 {
		dst = fmt.Appendf(dst, ":%02d", seconds/60%60)
	}
	if seconds%60 != 0 {
		dst = fmt.Appendf(dst, ":%02d", seconds%60)
	}
	return dst
}
