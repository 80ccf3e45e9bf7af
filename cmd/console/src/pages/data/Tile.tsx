import type { LucideIcon } from 'lucide-react';

/** A link with a picture and a line of explanation. Tiles stand in an element of the class data-tiles. */
export function Tile({ icon: Icon, title, text, href }: { icon: LucideIcon; title: string; text: string; href: string }) {
  return (
    <a className="data-tile" href={href}>
      <span className="data-tile-icon">
        <Icon size={18} aria-hidden />
      </span>
      <span>
        <strong>{title}</strong> <span className="muted small">{text}</span>
      </span>
    </a>
  );
}
