import './brand.css';
import type { Brand } from '../core/brand';
import { Icon } from '../kit/Icon';

/** A domain's logo and name. A logo without a name stands alone. */
export const BrandMark = ({ name, logo }: Brand) => (
  <span class="brand row">
    {logo ? <img src={`data:image/png;base64,${logo}`} alt="" /> : <Icon name="mail" />}
    {(name || !logo) && (
      <span class={name ? 'brand-name' : undefined} title={name}>
        {name || 'Quorumail'}
      </span>
    )}
  </span>
);
