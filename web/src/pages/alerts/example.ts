import { curl } from '../../lib/curl.js';

// An example alert. It needs only the demo shop's source.
export const kExample = `CREATE ALERT big_order AS
  SELECT user_id, product, price * quantity AS worth
  FROM events WHERE event = 'purchase' AND price * quantity > 500
  KEY (user_id, product) COOLDOWN '1 hour'
  NOTIFY email(to => 'sales@shop.example', subject => 'A big order',
               body => '{{user_id}} bought {{product}} for {{worth}}.')`;
export const command = (): string => `${curl('/sql?unit=alerts')} --data-binary @alerts.sql`;
