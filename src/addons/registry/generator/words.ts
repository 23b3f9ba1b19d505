// The word lists for generated text. Changing a list changes the records of a given random seed.

const list = (text: string): readonly string[] => text.split(/,\s+/)

export const FIRST_NAMES = list(`Aiko, Amara, Anna, Ben, Carlos, Chen, Clara, David, Elena, Emma,
  Farid, Hana, Ivan, Jonas, Kofi, Leila, Lucas, Maya, Nina, Omar, Priya, Sofia, Tomas, Yusuf`)
export const LAST_NAMES = list(`Adams, Ali, Berg, Brown, Costa, Dubois, Garcia, Hansen, Ito, Khan,
  Kim, Kowalski, Lopez, Meyer, Nguyen, Novak, Okafor, Patel, Rossi, Silva, Smith, Wang, Weber`)
export const CITIES = list(`Amsterdam, Austin, Berlin, Cairo, Chicago, Dublin, Lagos, Lima, Lisbon,
  London, Madrid, Mumbai, Nairobi, Osaka, Oslo, Paris, Prague, Seoul, Sydney, Toronto`)
export const COUNTRIES = list('Brazil, Canada, France, Germany, India, Japan, Kenya, Mexico, Spain')
export const REGIONS = list('California, Colorado, Illinois, Ohio, Oregon, Texas')
export const COUNTRY_CODES = list('BR, CA, DE, ES, FR, GB, IN, JP, KE, MX, US')
export const CURRENCIES = list('USD, EUR, GBP, JPY, CHF, CAD, INR')
export const LANGUAGES = list('en, de, es, fr, ja, pt')
export const TIME_ZONES = list('UTC, Europe/Berlin, America/New_York, Asia/Tokyo, Africa/Nairobi')
export const COLORS = list('red, green, blue, yellow, black, white, orange, purple')
export const MEDIA_TYPES = list('application/json, application/pdf, image/png, text/plain')
export const EXTENSIONS = list('json, pdf, png, txt')
export const STATUSES = list('new, pending, active, completed, cancelled')
export const PRODUCTS = list(`backpack, blanket, camera, chair, desk, headphones, jacket, kettle,
  keyboard, lamp, monitor, mug, notebook, teapot, umbrella, watch`)
export const WORDS = list(`amber, anchor, autumn, birch, breeze, bridge, canyon, cedar, cloud,
  comet, coral, delta, ember, falcon, forest, garden, glacier, harbor, island, lagoon, lantern,
  maple, meadow, ocean, orbit, pebble, prairie, river, summit, thunder, valley, willow`)
export const EVENTS = list('arrived in, was sent to, was ordered in, is available in, was sold in')
