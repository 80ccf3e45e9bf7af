import { useState } from 'react';
import { href, navigate, useRoute } from '../../ui';
import { Contact } from './Contact';
import { Search } from './Search';
import './contacts.css';

export default function ContactsPage() {
  const [id] = useRoute().path;
  const [erased, setErased] = useState<string>();
  if (id && erased !== undefined) setErased(undefined);
  const onErased = (message: string) => {
    navigate(href(['contacts']), { replace: true });
    setErased(message);
  };
  return id ? <Contact key={id} id={id} onErased={onErased} /> : <Search message={erased} />;
}
