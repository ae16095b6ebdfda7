//! The places that regions can be named after, and the round trips between them.
//!
//! A round trip is taken from the published table if that has both places. Any other is estimated from the distance.
//!
//! Sources of names and coordinates: the Green Software Foundation's `Cloud_Region_Metadata.csv`
//! (github.com/Green-Software-Foundation/real-time-cloud, March 2026), Azure's list of locations
//! (github.com/Azure/terraform-azurerm-avm-utl-regions, August 2026) and the document history of "AWS Regions and
//! Availability Zones". Dallas, Las Vegas and Ohio have the coordinates of their airports (github.com/plotly/datasets),
//! and Bangkok those of the tz database. Regions of one area share a place; Dammam counts as Bahrain.

use sim_core::time::Duration;
use sim_core::wan_latencies::TABLES;

/// A city, or an area that has data centres.
#[derive(Debug)]
pub(crate) struct Place {
    pub(crate) name: &'static str,
    latitude: f64,
    longitude: f64,
    /// Its other names, separated by spaces: mostly regions of AWS, Google Cloud and Azure.
    aliases: &'static str,
}

const fn place(name: &'static str, latitude: f64, longitude: f64, aliases: &'static str) -> Place {
    Place { name, latitude, longitude, aliases }
}

#[rustfmt::skip]
pub(crate) const PLACES: &[Place] = &[
    place("abu-dhabi", 24.5, 54.4, "uaecentral"),
    place("amsterdam", 52.4, 4.9, "europe-west4 westeurope"),
    place("auckland", -36.8, 174.8, "ap-southeast-6 newzealandnorth"),
    place("bahrain", 26.2, 50.5, "me-south-1 me-central2"),
    place("bangkok", 13.8, 100.5, "ap-southeast-7"),
    place("berlin", 52.5, 13.4, "europe-west10 germanynorth"),
    place("brussels", 50.8, 4.4, "europe-west1 belgiumcentral"),
    place("busan", 35.2, 129.1, "koreasouth"),
    place("calgary", 51.0, -114.1, "ca-west-1"),
    place("california", 37.8, -122.4, "us-west-1 westus"),
    place("canberra", -35.3, 149.1, "australiacentral australiacentral2"),
    place("cape-town", -33.9, 18.4, "af-south-1 southafricawest"),
    place("cardiff", 53.4, -3.1, "ukwest"),
    place("chennai", 13.0, 80.2, "southindia"),
    place("chicago", 41.9, -87.6, "northcentralus"),
    place("copenhagen", 55.7, 12.6, "denmarkeast"),
    place("dallas", 32.9, -97.0, "us-south1"),
    place("delhi", 28.6, 77.0, "asia-south2"),
    place("doha", 25.6, 51.4, "me-central1 qatarcentral"),
    place("dubai", 25.3, 55.3, "me-central-1 uaenorth"),
    place("finland", 60.2, 24.9, "europe-north1"),
    place("frankfurt", 50.1, 8.7, "eu europe eu-central-1 europe-west3 germanywestcentral"),
    place("gavle", 60.7, 17.1, "swedencentral"),
    place("geneva", 46.2, 6.1, "switzerlandwest"),
    place("hong-kong", 22.3, 114.2, "ap-east-1 asia-east2 eastasia"),
    place("hyderabad", 17.4, 78.5, "ap-south-2"),
    place("iowa", 41.6, -93.6, "us-central1 centralus"),
    place("ireland", 53.3, -6.3, "dublin eu-west-1 northeurope"),
    place("jakarta", -6.2, 106.8, "ap-southeast-3 asia-southeast2 indonesiacentral"),
    place("johannesburg", -25.7, 28.2, "africa-south1 southafricanorth"),
    place("kuala-lumpur", 3.1, 101.7, "ap-southeast-5 malaysiawest"),
    place("las-vegas", 36.1, -115.2, "us-west4"),
    place("london", 51.7, -0.3, "eu-west-2 europe-west2 uksouth"),
    place("los-angeles", 34.1, -118.4, "us-west2"),
    place("madrid", 40.3, -3.9, "europe-southwest1 spaincentral eu-south-2"),
    place("marseille", 43.8, 2.2, "francesouth"),
    place("melbourne", -37.8, 145.0, "ap-southeast-4 australia-southeast2 australiasoutheast"),
    place("mexico", 20.6, -100.4, "mx-central-1 northamerica-south1 mexicocentral"),
    place("milan", 45.5, 9.2, "eu-south-1 europe-west8 italynorth"),
    place("montreal", 45.5, -73.6, "ca-central-1 northamerica-northeast1"),
    place("mumbai", 19.1, 72.9, "ap-south-1 asia-south1 westindia"),
    place("ohio", 40.0, -82.9, "us-east-2 us-east5"),
    place("oregon", 45.5, -122.7, "us-west-2 us-west1"),
    place("osaka", 34.7, 135.5, "ap-northeast-3 asia-northeast2 japanwest"),
    place("oslo", 59.9, 10.8, "norwayeast"),
    place("paris", 48.9, 2.4, "eu-west-3 europe-west9 francecentral"),
    place("phoenix", 33.4, -112.1, "westus3"),
    place("pune", 18.6, 73.9, "centralindia"),
    place("quebec", 46.8, -71.2, "canadaeast"),
    place("rio", -22.9, -43.2, "brazilsoutheast"),
    place("salt-lake-city", 40.8, -111.9, "us-west3"),
    place("san-antonio", 29.4, -98.5, "southcentralus"),
    place("santiago", -33.4, -70.7, "southamerica-west1 chilecentral"),
    place("sao-paulo", -23.6, -46.6, "sa-east-1 southamerica-east1 brazilsouth"),
    place("seoul", 37.6, 127.0, "ap-northeast-2 asia-northeast3 koreacentral"),
    place("singapore", 1.3, 103.8, "ap-southeast-1 asia-southeast1 southeastasia"),
    place("south-carolina", 34.8, -82.4, "us-east1"),
    place("stavanger", 59.0, 5.7, "norwaywest"),
    place("stockholm", 59.3, 18.1, "eu-north-1 europe-north2"),
    place("sydney", -33.9, 151.2, "ap-southeast-2 australia-southeast1 australiaeast"),
    place("taiwan", 25.0, 121.6, "ap-east-2 asia-east1"),
    place("tel-aviv", 32.0, 34.8, "il-central-1 me-west1 israelcentral"),
    place("tokyo", 35.7, 139.7, "asia ap-northeast-1 asia-northeast1 japaneast"),
    place("toronto", 43.7, -79.4, "northamerica-northeast2 canadacentral"),
    place("turin", 45.1, 7.7, "europe-west12"),
    place("vienna", 48.2, 16.4, "austriaeast"),
    place("warsaw", 52.2, 21.0, "europe-central2 polandcentral"),
    place("washington", 39.1, -77.6, "us virginia us-east-1 us-east4 eastus eastus2"),
    place("washington-state", 47.2, -119.9, "westus2"),
    place("wyoming", 41.1, -104.8, "westcentralus"),
    place("zurich", 47.4, 8.5, "eu-central-2 europe-west6 switzerlandnorth"),
];

/// An estimate is this time plus [`MILLIS_PER_KM`] of the route. Both were fitted to the published table.
const BASE_MILLIS: f64 = 4.0;
const MILLIS_PER_KM: f64 = 0.015;

const EARTH_RADIUS_KM: f64 = 6371.0;

/// The parts of the world between which traffic makes a detour.
#[derive(Clone, Copy)]
enum Part {
    NorthAmerica,
    SouthAmerica,
    /// Europe, Africa, the Middle East and India.
    West,
    /// East Asia and Oceania.
    East,
}

/// The place that has this name or alias, in any letter case.
pub(crate) fn find(name: &str) -> Option<&'static Place> {
    // Azure shows `eastus` as "East US".
    let spellings = [name.replace(' ', ""), name.replace(' ', "-")];
    let is_it = |known: &str| spellings.iter().any(|it| known.eq_ignore_ascii_case(it));
    PLACES.iter().find(|place| place.names().any(is_it))
}

impl Place {
    /// Its name and its aliases.
    pub(crate) fn names(&self) -> impl Iterator<Item = &'static str> {
        std::iter::once(self.name).chain(self.aliases.split(' '))
    }

    /// The published round trip to another place, if there is one.
    pub(crate) fn measured(&self, other: &Self) -> Option<Duration> {
        TABLES[0].round_trip(self.name, other.name)
    }

    /// The round trip that follows from the length of the route, in whole milliseconds.
    pub(crate) fn estimated(&self, other: &Self) -> Duration {
        use Part::{East, SouthAmerica, West};
        let hub = match (self.part(), other.part()) {
            (SouthAmerica, West | East) | (West | East, SouthAmerica) => find("washington"),
            (West, East) | (East, West) => find("singapore"),
            _ => None,
        };
        let route = match hub {
            Some(hub) => hub.kilometres(self) + hub.kilometres(other),
            None => self.kilometres(other),
        };
        Duration::from_millis((BASE_MILLIS + MILLIS_PER_KM * route).round() as u64)
    }

    fn part(&self) -> Part {
        if self.longitude >= 90.0 {
            Part::East
        } else if self.longitude >= -30.0 {
            Part::West
        } else if self.latitude >= 10.0 {
            Part::NorthAmerica
        } else {
            Part::SouthAmerica
        }
    }

    /// The great-circle distance, by the haversine formula.
    fn kilometres(&self, other: &Self) -> f64 {
        let haversine = |degrees: f64| (1.0 - libm::cos(degrees.to_radians())) / 2.0;
        let cosines =
            libm::cos(self.latitude.to_radians()) * libm::cos(other.latitude.to_radians());
        let sum = haversine(self.latitude - other.latitude)
            + cosines * haversine(self.longitude - other.longitude);
        2.0 * EARTH_RADIUS_KM * libm::asin(libm::sqrt(sum))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error(one: &str, other: &str, millis: f64) -> f64 {
        let [one, other] = [one, other].map(|name| find(name).expect(name));
        (one.estimated(other).as_millis_f64() / millis - 1.0).abs()
    }

    #[test]
    fn names_are_unique_and_estimates_symmetric() {
        for place in PLACES {
            for name in place.names() {
                assert_eq!(find(name).map(|it| it.name), Some(place.name));
            }
            for other in PLACES {
                assert_eq!(place.estimated(other), other.estimated(place));
            }
        }
    }

    #[test]
    fn estimates_are_near_the_published_table() {
        let mut errors = Vec::new();
        for (at, one) in TABLES[0].regions.iter().enumerate() {
            for other in &TABLES[0].regions[..at] {
                let measured = TABLES[0].round_trip(one, other).expect("a full table");
                errors.push(error(one, other, measured.as_millis_f64()));
            }
        }
        errors.sort_by(f64::total_cmp);
        assert!(errors.len() == 45 && errors[22] < 0.05 && errors[44] < 0.4, "{errors:?}");
    }

    // Medians of "Azure network round-trip latency statistics" (github.com/MicrosoftDocs/azure-docs, July 2026).
    #[test]
    fn estimates_are_near_the_times_of_another_cloud() {
        for (region, to_east_us, to_west_europe) in [
            ("australiaeast", 203.0, 265.0),
            ("brazilsouth", 120.0, 187.0),
            ("centralindia", 202.0, 138.0),
            ("eastasia", 211.0, 200.0),
            ("israelcentral", 122.0, 69.0),
            ("koreacentral", 193.0, 241.0),
            ("northeurope", 74.0, 17.0),
            ("southafricanorth", 220.0, 166.0),
            ("uaenorth", 183.0, 112.0),
            ("westus2", 79.0, 147.0),
        ] {
            assert!(error(region, "eastus", to_east_us) < 0.3, "{region}");
            assert!(error(region, "westeurope", to_west_europe) < 0.3, "{region}");
        }
    }
}
