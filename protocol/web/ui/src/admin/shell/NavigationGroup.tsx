// A group of the navigation, which the administrator can expand and collapse.
import './navigation.css';
import { useEffect, useId, useState } from 'preact/hooks';
import { route } from '../../core/router';
import { Place } from '../../shell/frame';
import { type AdminScreen, Icon } from '../kit';

export const Links = ({ screens }: { screens: AdminScreen[] }) => (
  <>
    {screens.map(screen => (
      <Place key={screen.id} id={screen.id} icon={screen.icon} title={screen.title()} count={screen.count?.()} />
    ))}
  </>
);

interface Props {
  title: string;
  screens: AdminScreen[];
  /** The group starts collapsed, unless it has the current screen. */
  compact: boolean;
}

export function NavigationGroup({ title, screens, compact }: Props) {
  const id = useId();
  const current = screens.some(screen => screen.id === route.value[0]);
  const [expanded, setExpanded] = useState(current || !compact);
  // A link or a shortcut can lead into a collapsed group.
  useEffect(() => {
    if (current) setExpanded(true);
  }, [current]);
  return (
    // biome-ignore lint/a11y/useSemanticElements: a fieldset is for form controls, and these are links
    <div role="group" aria-label={title}>
      <button
        type="button"
        class="nav-group"
        aria-expanded={expanded}
        aria-controls={id}
        onClick={() => setExpanded(!expanded)}
      >
        <span class="grow clip">{title}</span>
        <Icon name={expanded ? 'up' : 'down'} />
      </button>
      <div id={id} hidden={!expanded}>
        <Links screens={screens} />
      </div>
    </div>
  );
}
