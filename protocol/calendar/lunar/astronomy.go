package lunar

import "math"

// Instants are in days from the start of 1 January 1970 in UTC+7, so the whole part of an instant is
// the number of its day in Vietnam.
const (
	j2000        = 10957.5 + 7.0/24 // noon UTC on 1 January 2000
	centuryDays  = 36525
	synodicMonth = 29.530588861
	firstNewMoon = j2000 + 5.09766 // the mean new moon with the number 0
)

func sin(degrees float64) float64 { return math.Sin(degrees * math.Pi / 180) }

// newMoonTerms are the periodic terms in days, with the multiples of the sun's anomaly, the moon's
// anomaly and the moon's argument of latitude.
var newMoonTerms = [...]struct{ days, sun, moon, latitude float64 }{
	{-0.40720, 0, 1, 0}, {0.17241, 1, 0, 0}, {0.01608, 0, 2, 0}, {0.01039, 0, 0, 2},
	{0.00739, -1, 1, 0}, {-0.00514, 1, 1, 0}, {0.00208, 2, 0, 0}, {-0.00111, 0, 1, -2},
	{-0.00057, 0, 1, 2}, {0.00056, 1, 2, 0}, {-0.00042, 0, 3, 0}, {0.00042, 1, 0, 2},
	{0.00038, 1, 0, -2}, {-0.00024, -1, 2, 0}, {-0.00007, 2, 1, 0}, {0.00004, 0, 2, -2},
	{0.00004, 3, 0, 0}, {0.00003, 1, 1, -2}, {0.00003, 0, 2, 2}, {-0.00003, 1, 1, 2},
	{0.00003, -1, 1, 2}, {-0.00002, -1, 1, -2}, {-0.00002, 1, 3, 0}, {0.00002, 0, 4, 0},
}

// planetTerms are the corrections for the planets in days, with their phase and its change per month.
var planetTerms = [...]struct{ days, phase, rate float64 }{
	{0.000165, 251.88, 0.016321}, {0.000164, 251.83, 26.651886}, {0.000126, 349.42, 36.412478},
	{0.000110, 84.66, 18.206239}, {0.000062, 141.74, 53.303771}, {0.000060, 207.14, 2.453732},
	{0.000056, 154.84, 7.306860}, {0.000047, 34.52, 27.261239}, {0.000042, 207.19, 0.121824},
	{0.000040, 291.34, 1.844379}, {0.000037, 161.72, 24.198154}, {0.000035, 239.56, 25.513099},
	{0.000023, 331.55, 3.592518},
}

// newMoonDay returns the day of a new moon. Number 0 is that of 6 January 2000 (Meeus, chapter 49).
func newMoonDay(number int) int {
	k := float64(number)
	t := k / 1236.85 // in centuries
	eccentricity := 1 - t*(0.002516+t*0.0000074)
	sun := 2.5534 + 29.1053567*k - t*t*(0.0000014+t*0.00000011)
	moon := 201.5643 + 385.81693528*k + t*t*(0.0107582+t*0.00001238)
	latitude := 160.7108 + 390.67050284*k - t*t*(0.0016118+t*0.00000227)
	node := 124.7746 - 1.56375588*k + t*t*0.0020672

	at := firstNewMoon + synodicMonth*k + t*t*(0.00015437-t*0.00000015)
	at += 0.000325*sin(299.77+0.107408*k-0.009173*t*t) - 0.00017*sin(node)
	for _, term := range newMoonTerms {
		at += term.days * math.Pow(eccentricity, math.Abs(term.sun)) * sin(term.sun*sun+term.moon*moon+term.latitude*latitude)
	}
	for _, term := range planetTerms {
		at += term.days * sin(term.phase+term.rate*k)
	}
	return int(math.Floor(at - deltaT(t)))
}

// sunSector returns in which twelfth of the ecliptic the sun is at the start of a day. Sector 0 begins
// at the March equinox (Meeus, chapter 25).
func sunSector(day int) int {
	t := (float64(day) - j2000) / centuryDays
	t += deltaT(t) / centuryDays
	anomaly := 357.52911 + t*(35999.05029-t*0.0001537)
	center := (1.914602-t*(0.004817+t*0.000014))*sin(anomaly) + (0.019993-t*0.000101)*sin(2*anomaly) + 0.000289*sin(3*anomaly)
	aberrationAndNutation := -0.00569 - 0.00478*sin(125.04-1934.136*t)
	turns := (280.46646 + t*(36000.76983+t*0.0003032) + center + aberrationAndNutation) / 360
	return int(12 * (turns - math.Floor(turns)))
}

// deltaTSeconds is by how much the time of the formulas is ahead of UTC, every 20 years from 1900 to
// 2100. The values after 2020 are estimates.
var deltaTSeconds = [...]float64{-3, 21, 24, 33, 51, 64, 69, 85, 113, 157, 203}

// deltaT interpolates deltaTSeconds for a time in centuries from 2000, and returns days.
func deltaT(centuries float64) float64 {
	at := max(0, (centuries+1)*5)
	i := min(int(at), len(deltaTSeconds)-2)
	return (deltaTSeconds[i] + (at-float64(i))*(deltaTSeconds[i+1]-deltaTSeconds[i])) / daySeconds
}
