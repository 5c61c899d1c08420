// The name and logo of the user's domain or, before a login, of the host name.
import { computed, effect, signal } from '@preact/signals';
import { loginNeeded } from './http';

export interface Brand {
  name?: string;
  /** A PNG in Base64. */
  logo?: string;
}

/** Undefined until it is known, so that the product's own name does not flash up first. */
export const brand = signal<Brand>();

export const siteName = () => brand.value?.name || 'Quorumail';

const changes = signal(0);

export const reloadBrand = () => void changes.value++;

/** Keeps `brand` up to date. `address` returns the user's address once that is known. */
export function followBrand(address: () => string | undefined) {
  const domain = computed(() => address()?.split('@').pop() ?? (loginNeeded.value ? '' : undefined));
  effect(() => {
    void changes.value;
    const wanted = domain.value;
    if (wanted === undefined) return;
    void fetch(`/brand?domain=${encodeURIComponent(wanted)}`)
      .then(response => response.json())
      .catch(() => ({}))
      .then(found => {
        if (wanted !== domain.value) return;
        brand.value = found;
        if (!wanted) document.title = siteName();
      });
  });
}
