import '../ui/ui.css';
import './app.css';
import { createRoot } from 'react-dom/client';
import { restoreShowCode } from '../ui';
import { App } from './App';

restoreShowCode();
createRoot(document.getElementById('root') as HTMLElement).render(<App />);
