var De,Ch,hk,tn,Dc,Kl,Ph,Vl,Oh,qc,Nc,Bh,ui=Symbol.for("pv"),Xl={},Yl=[],gk=/^m(i|n|o|s|text|space)$/,Rh=Array.isArray,jc=Yl.slice,Kn=Object.assign;function zn(t){t&&t.parentNode&&t.remove()}function Mh(t,e,r){var o,n,s,a={},i=arguments.length;for(s in e)s=="key"?o=e[s]:s=="ref"&&typeof t!="function"?n=e[s]:a[s]=e[s];return i>2&&(a.children=i>3?jc.call(arguments,2):r),fi(t,a,o,n,null)}function fi(t,e,r,o,n){var s={type:t,props:e,key:r,ref:o,__k:null,__:null,__b:0,__e:null,__c:null,constructor:ui,__v:n||++Ch,__i:-1,__u:0};return!n&&De.vnode&&De.vnode(s),s}function _e(t){return t.children}function Gl(t,e){this.props=t,this.context=e,this.__g=0}function Xn(t,e){if(e!=null){for(var r;e<t.__k.length;e++)if((r=t.__k[e])&&r.__e)return r.__e;if(typeof t.type!="function"||t.props.__P)return null}return t.__&&Xn(t.__,t.__i+1)}function Hc(t){(8&t.__g||(t.__g|=8,tn.push(t),Kl++))&&Dc==De.debounceRendering||((Dc=De.debounceRendering)||queueMicrotask)(Lh)}function Lh(){try{for(var t,e,r,o,n,s,a,i=1;tn.length;)if(De.__k&&De.__k(),tn.length>i&&tn.sort(Ph),t=tn.shift(),i=tn.length,t&&8&t.__g&&(n=t.__P)&&(o=(e=t.__v).__e,s=[],a=[],(r=Kn({constructor:ui},e)).__v=e.__v+1,De.vnode&&De.vnode(r),$c(n,r,e,t.__n,n.namespaceURI,32&e.__u?[o]:null,s,o||Xn(e),32&e.__u,a),r.__v=e.__v,r.__.__k[r.__i]=r,Dh(s,r,a),e.__=e.__e=null,r.__e!=o))for(;(r=r.__)&&r.__c&&!r.props.__P;)r.__e=null,r.__k.some(function(l){return l&&(r.__e=l.__e)})}finally{(Kl=tn.length)&&(Dc||queueMicrotask)(Lh)}}function Uh(t,e,r,o,n,s,a,i,l,f,c){var u,p,d,g,w,y,S,b=o.__k||Yl;for(Rh(e)||(e=[e]),l=xk(r,e,b,l,y=e.length),u=0;u<y;u++)(d=r.__k[u])!=null&&(p=~d.__i&&b[d.__i]||Xl,d.__i=u,S=$c(t,d,p,n,s,a,i,l,f,c),g=d.__e,(p.ref!=d.ref||8&p.__u)&&(p.ref&&Wc(p.ref,null,d,p),d.ref&&c.push(d.ref,d.__c||g,d)),w=w||g,!(4&d.__u)||d.__v&&l&&l==p.__e&&typeof d.type=="function"?typeof d.type=="function"&&S!==void 0?l=S:g&&(l=g.nextSibling):l=Ih(d,l,t,!p.__v),p.__&&(p.__=p.__e=null),d.__u&=-21);return r.__e=w,l}function xk(t,e,r,o,n){var s,a,i,l,f,c,u,p,d,g=r.length,w=g,y=0,S=0,b=t.__k=Array(n);for(s=0;s<n;s++)(a=e[s])!=null&&typeof a!="boolean"&&typeof a!="function"?(typeof a!="object"||a.constructor===String?a=b[s]=fi(null,a):Rh(a)?a=b[s]=fi(_e,{children:a}):a.constructor===ui&&a.__b?a=b[s]=fi(a.type,a.props,a.key,a.ref,a.__v):b[s]=a,l=s+y,a.__=t,a.__b=t.__b+1,i=null,~(f=a.__i=yk(a,r,l,w))&&(w--,(i=r[f])&&(i.__u|=2)),i&&i.__v?(a.__u|=16,f==l-1?y--:f==l+1?y++:f!=l&&(f>l?y--:y++,S=1)):(~f||(n>g?y--:n<g&&y++),typeof a.type!="function"&&(a.__u|=4))):b[s]=null;if(S){for(c=[],u=[],s=0;s<n;s++)if((a=b[s])&&16&a.__u){for(y=0,p=c.length;y<p;)c[d=y+p>>1]<a.__i?y=d+1:p=d;c[y]=a.__i,u[s]=y+1}for(y=c.length;s--;)u[s]&&(u[s]==y?y--:b[s].__u|=4)}if(w)for(s=0;s<g;s++)!(i=r[s])||2&i.__u||(i.__e==o&&(o=Xn(i)),Vc(i,i));return o}function Ih(t,e,r,o){var n,s,a,i,l;if(typeof t.type=="function"){if(t.props.__P)return e;if(n=t.__k)for(s=0;s<n.length;s++)(a=n[s])&&(a.__=t,e=Ih(a,e,r,!1));return e}for(e&&!e.parentNode&&(e=Xn(t))&&!e.parentNode&&(e=null),i=t.__e,l=e;l&&l.nodeType==8;)l=l.nextSibling;for(i!=l&&(!o&&r.moveBefore&&i.parentNode?r.moveBefore(i,e):r.insertBefore(i,e||null)),e=i;(e=e&&e.nextSibling)&&e.nodeType==8&&!e.data.startsWith("$s"););return e}function yk(t,e,r,o){var n,s=t.key,a=t.type,i=e[r],l=i&&!(2&i.__u);if(i===null&&s==null||l&&s==i.key&&a==i.type)return r;if(o>(l?1:0)){for(n=r-1;n>=0;n--)if((i=e[n])&&!(2&i.__u)&&s==i.key&&a==i.type)return n;for(n=r+1;n<e.length;n++)if((i=e[n])&&!(2&i.__u)&&s==i.key&&a==i.type)return n}return-1}function Eh(t,e,r){r==null&&(r=""),e[0]=="-"?t.setProperty(e,r):t[e]=r}function Wl(t,e,r,o,n){var s,a;if(e=="style")if(typeof r=="string")t.style.cssText=r;else{if(typeof o=="string"&&(t.style.cssText=o=""),o)for(e in o)r&&e in r||Eh(t.style,e);if(r)for(e in r)o&&r[e]===o[e]||Eh(t.style,e,r[e])}else if(e[0]=="o"&&e[1]=="n")typeof r!="function"&&(r=null),(t.__e||(t.__e={}))[e]=r,r&&typeof o=="function"||(a=Nc[e]||(Nc[e]=bk(e)),(t.__a||(t.__a={}))[e]=qc,s=e!=(e=e.replace(Oh,"$1")),(e=e.slice(2))[0]<"a"&&(e=e.toLowerCase()),r?t.addEventListener(e,a,s):t.removeEventListener(e,a,s));else{if(n=="http://www.w3.org/2000/svg")e=e.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(e!="width"&&e!="height"&&e!="href"&&e!="list"&&e!="form"&&e!="tabIndex"&&e!="download"&&e!="rowSpan"&&e!="colSpan"&&e!="role"&&e!="popover"&&e in t)try{return void(t[e]=r??"")}catch{}if(typeof r=="function")return;r==null||r===!1&&e[4]!="-"?t.removeAttribute(e):t.setAttribute(e,e=="popover"&&r==1?"":r)}}function bk(t){return function(e){var r=this.__e;if(r){if(r=r[t],e[Vl]==null)e[Vl]=qc++;else if(e[Vl]<this.__a[t])return;return r(De.event?De.event(e):e)}}}function $c(t,e,r,o,n,s,a,i,l,f){var c,u,p,d,g,w,y,S,b,A,_,T,E,O,P,W,q,L,$=e.type;if(e.constructor!==ui)return null;128&r.__u&&(l=32&r.__u,c=r.__c.__z)&&(e.__u|=l,u=s=[],c.nodeType==8?i=zl(c,s):s.push(c),i=s[0]||i),(c=De.__b)&&c(e);e:if(typeof $=="function"){p=a.length;try{if(S=e.props,b=(c=$.prototype)&&c.render,A=(c=$.contextType)&&o[c.__c],_=c?A?A.props.value:c.__:o,(d=r.__c)?(e.__c=d,2&d.__g&&(d.__g|=1)):(b?e.__c=d=new $(S,_):(e.__c=d=new Gl(S,_),d.constructor=$,d.render=kk),A&&A.sub(d),d.state||(d.state={}),d.__n=o,d.__g|=8,d.__h=[],d.__k=[]),b&&(d.__s||(d.__s=d.state),$.getDerivedStateFromProps&&(d.__s==d.state&&(d.__s=Kn({},d.__s)),Kn(d.__s,$.getDerivedStateFromProps(S,d.__s)))),g=d.props,w=d.state,d.__v=e,r.__c){if(S!==g&&b&&!$.getDerivedStateFromProps&&d.componentWillReceiveProps&&d.componentWillReceiveProps(S,_),e.__v==r.__v&&!(8&d.__g)||!(4&d.__g)&&d.shouldComponentUpdate&&d.shouldComponentUpdate(S,d.__s,_)===!1){e.__v!=r.__v&&(d.props=S,d.state=d.__s,d.__g&=-9),e.__e=r.__e,e.__k=r.__k,e.__k.some(function(F){F&&(F.__=e)}),Yl.push.apply(d.__h,d.__k),d.__k=[],d.__h.length&&a.push(d),i=Xn(r);break e}d.componentWillUpdate&&d.componentWillUpdate(S,d.__s,_),b&&d.componentDidUpdate&&d.__h.push(function(){d.componentDidUpdate(g,w,y)})}else b&&!$.getDerivedStateFromProps&&d.componentWillMount&&d.componentWillMount(),b&&d.componentDidMount&&d.__h.push(d.componentDidMount);d.context=_,d.props=S,d.__P=t,d.__g&=-5,T=De.__r,E=b?1:25;do d.__g&=-9,T&&T(e),c=d.render(d.props,d.state=d.__s,d.context);while(8&d.__g&&--E);b&&(Yl.push.apply(d.__h,d.__k),d.__k=[]),d.state=d.__s,d.getChildContext&&(o=Kn({},o,d.getChildContext())),b&&r.__c&&d.getSnapshotBeforeUpdate&&(y=d.getSnapshotBeforeUpdate(g,w)),O=c&&c.type===_e&&c.key==null?c.props.children:c,S.__P&&(c=i,n=(t=S.__P).namespaceURI,l=s=null,r.props&&r.props.__P!=t&&(r.__k.some(function(F){F&&Vc(F,F)}),r.__k=null),i=r.__k&&Xn(r,0)),i=Uh(t,O,e,r,o,n,s,a,i,l,f),S.__P&&(e.__e=null,i=c),e.__u&=-161,u&&u.some(zn),d.__h.length&&a.push(d),1&d.__g&&(d.__g&=-4)}catch(F){if(a.length=p,e.__v=null,l||s)if(F&&F.then){if(e.__u|=128|l,s){for(~(q=s.indexOf(i||void 0))||(q=s.length);(L=s[q-1])&&L.nodeType==8;)q--;for(;q<s.length;q++)if(L=s[q])if(s[q]=null,P){if(L==W)break}else{if(L.nodeType!=8)break;L.data.startsWith("$s")&&(W=zl(P=L))}}if(!P){for(;i&&i.nodeType==8&&i.nextSibling;)i=i.nextSibling;P=i}(c=zl(P=e.__c.__z||(e.__c.__z=P)))?(e.__e=P,i=c):e.__e=i,i=i&&i.nextSibling}else s&&s.some(zn);else e.__e=r.__e;e.__k||(e.__k=r.__k||[]),e.__k.some(function(H){H&&(H.__=e)}),F&&F.then||Fh(e),(c=r.__c)&&c.__v!=e&&((e.__c=c).__v=e),De.__e(F,e,r)}}else i=e.__e=wk(r.__e,e,r,o,n,s,a,l,f,t);return(c=De.diffed)&&c(e),i}function zl(t,e){if(t&&t.nodeType==8&&t.data.startsWith("$s"))for(var r=1;t=t.nextSibling;){if(t.nodeType==8){if(t.data.startsWith("$s"))r++;else if(t.data.startsWith("/$s")&&!--r)return t}e&&e.push(t)}}function Fh(t){t&&(t.__c&&(t.__c.__g|=4),t.__k&&t.__k.some(Fh))}function Dh(t,e,r){for(var o=0;o<r.length;)Wc(r[o++],r[o++],r[o++]);De.__c&&De.__c(e,t),t.some(function(n){try{t=n.__h,n.__h=[],t.some(function(s){s.call(n)})}catch(s){De.__e(s,n.__v)}})}function wk(t,e,r,o,n,s,a,i,l,f){var c,u,p,d,g,w,y,S,b=r.props||Xl,A=e.props,_=e.type;if(_=="svg"?n="http://www.w3.org/2000/svg":_=="math"?n="http://www.w3.org/1998/Math/MathML":n||(n="http://www.w3.org/1999/xhtml"),s){for(c=0;c<s.length;c++)if((g=s[c])&&(_?g.localName==_:g.nodeType==3)){t=g,s[c]=null;break}}if(!t){if(S=f.ownerDocument||document,!_)return S.createTextNode(A);t=S.createElementNS(n,_,A.is?A:f),i&&(De.__m&&De.__m(e,s),i=!1),s=null}if(_){if(f=_=="template"&&t.content||t,s=_=="textarea"&&A.defaultValue!=null?null:s&&jc.call(f.childNodes),!i&&s)for(b={},c=0;c<t.attributes.length;c++)b[(g=t.attributes[c]).name]=g.value;for(c in b)g=b[c],c=="dangerouslySetInnerHTML"?p=g:c=="children"||c in A||c=="value"&&"defaultValue"in A||c=="checked"&&"defaultChecked"in A||Wl(t,c,null,g,n);for(c in A)g=A[c],c=="children"?d=g:c=="dangerouslySetInnerHTML"?u=g:c=="value"?w=g:c=="checked"?y=g:i&&typeof g!="function"||b[c]===g||Wl(t,c,g,b[c],n);u?(i||p&&(u.__html==p.__html||u.__html==t.innerHTML)||(t.innerHTML=u.__html),e.__k=[]):(p&&(t.textContent=""),(_=="foreignObject"||n=="http://www.w3.org/1998/Math/MathML"&&gk.test(_))&&(n="http://www.w3.org/1999/xhtml"),Uh(f,d,e,r,o,n,s,a,s?s[0]:r.__k&&Xn(r,0),i,l),s&&s.some(zn)),i&&_!="textarea"||(c="value",_=="progress"&&w==null?t.removeAttribute(c):w==null||w===t[c]&&(_!="progress"||w)||Wl(t,c,w,b[c],n),c="checked",y!=null&&y!=t[c]&&Wl(t,c,y,b[c],n))}else b===A||i&&t.data==A||(t.data=A);return t}function Wc(t,e,r,o){try{typeof t=="function"?e?e.__x=t(e)||1:o&&(o=o.__c||o.__e)&&(e=o.__x)&&(o.__x=null,typeof e=="function"?e():t(null)):t.current=e}catch(n){De.__e(n,r)}}function Vc(t,e,r){var o,n,s,a;if(De.unmount&&De.unmount(t),!(o=t.ref)||o.current&&o.current!=t.__e||Wc(o,null,e,t),o=t.__c){if(o.componentWillUnmount)try{o.componentWillUnmount()}catch(i){De.__e(i,e)}o.__P=o.__n=null}if(o=t.__k)for(a=0;a<o.length;a++)o[a]&&Vc(o[a],e,typeof t.type!="function"||r&&!t.props.__P);r||((o=t.__c)&&(o=o.__z)&&(n=zl(o,s=[]))&&(o==t.__e&&s.some(zn),zn(n),zn(o)),zn(t.__e)),t.__e=t.__c=t.__=null}function kk(t,e,r){return this.constructor(t,r)}function Nh(t,e){var r,o,n,s;De.__&&De.__(t,e),e.nodeType==9&&(e=e.documentElement),o=(r=t&&32&t.__u)?null:e.__k,e.__k=fi(_e,{children:[t]}),n=[],s=[],$c(e,e.__k,o||Xl,Xl,e.namespaceURI,o?null:e.firstChild?jc.call(e.childNodes):null,n,o?o.__e:e.firstChild,r,s),Dh(n,e.__k,s),e.__k.props.children=null}function Yn(t){function e(r){var o,n;return this.getChildContext||(o=new Set,(n={})[e.__c]=this,this.getChildContext=function(){return n},this.shouldComponentUpdate=function(s){this.props.value!=s.value&&o.forEach(function(a){a.__g|=4,Hc(a)})},this.sub=function(s){o.add(s);var a=s.componentWillUnmount;s.componentWillUnmount=function(){o.delete(s),a&&a.call(s)}}),r.children}return e.__c="__cC"+Bh++,e.__=t,e.Provider=(e.Consumer=function(r,o){return r.children(o)}).contextType=e,e}De={__e:function(t,e,r,o){for(var n,s,a;e=e.__;)if((n=e.__c)&&(e=n.__v)&&!(1&n.__g)){n.__g|=4;try{if((a=(s=n.constructor)&&s.getDerivedStateFromError)&&n.setState(s.getDerivedStateFromError(t)),n.componentDidCatch&&(n.componentDidCatch(t,o||{}),a=1),a&&8&n.__g)return void(n.__g|=2)}catch(i){t=i}}throw Kl=0,t}},Ch=0,hk=function(t){return t!=null&&t.constructor===ui},Gl.prototype.setState=function(t,e){var r=this.__s;r&&r!=this.state||(r=this.__s=Kn({},this.state)),typeof t=="function"&&(t=t(Kn({},r),this.props)),t&&(Kn(r,t),this.__v&&(e&&this.__k.push(e),Hc(this)))},Gl.prototype.forceUpdate=function(t){this.__v&&(this.__g|=4,t&&this.__h.push(t),Hc(this))},Gl.prototype.render=_e,tn=[],Kl=0,Ph=function(t,e){return t.__v.__b-e.__v.__b},Vl=Symbol(),Oh=/(PointerCapture)$|Capture$/i,qc=0,Nc={},Bh=0;var zh,Nt,Hh,Gc=Object.is,Zl=0,Kh=[],Jl=[],Mt=De,qh=Mt.__r,jh=Mt.diffed,$h=Mt.__c,Wh=Mt.unmount;function Js(t){var e=zh++;Mt.__h&&Mt.__h(Nt,e,Zl||t),Zl=0;var r=Nt.__H||(Nt.__H={__:[],__h:[]});return r.__[e]||(r.__[e]={})}function Le(t){return Zl=1,_k(Jh,t)}function _k(t,e,r){var o,n=Js(2);return n.t=t,n.__c||(n.__=[r?r(e):Jh(void 0,e),function(s){var a=(n.__N||n.__)[0],i=n.t(a,s);Gc(a,i)||(n.__N=[i,n.__[1]],n.__c.setState({}))}],n.__c=Nt,Nt.__f||(Nt.__f=!0,Nt.shouldComponentUpdate=(o=Nt.shouldComponentUpdate,function(s,a,i){var l=this.__H;if(!l)return!0;var f=!1,c=this.props!=s;if(l.__.some(function(p){p.__N&&(f=!0,Gc(p.__[0],p.__N[0])||(c=!0))}),o){var u=o.call(this,s,a,i);return f?u||c:u}return!f||c}))),n.__}function wt(t,e){var r=Js(3);!Mt.__s&&Kc(r.__H,e)&&(r.__P=!0,r.__=t,r.u=e,Nt.__H.__h.push(r))}function Xh(t,e){var r=Js(4);!Mt.__s&&Kc(r.__H,e)&&(r.__P=!1,r.__=t,r.u=e,Nt.__h.push(r))}function Oo(t){return Zl=5,Kr(function(){return{current:t}},[])}function Kr(t,e){var r=Js(7);return Kc(r.__H,e)&&(r.__=t(),r.__H=e),r.__}function Or(t){var e=Nt.context[t.__c],r=Js(9);return r.c=t,e?(r.__==null&&(r.__=!0,e.sub(Nt)),e.props.value):t.__}function Yh(t){var e=Js(10),r=Le();return e.__=t,Nt.componentDidCatch||(Nt.componentDidCatch=function(o,n){e.__&&e.__(o,n),r[1](o)}),[r[0],function(){return r[1]()}]}function Zh(t){for(var e,r=[],o=function(){try{ci(e)}catch(n){t?Mt.__e(n,{__:(e=e.__P)&&e.__v}):(e.__c=function(){throw n},r.push(e))}};e=Jl.shift();)o();Jl=r}function Sk(){var t;do for(Zh(1);t=Kh.shift();){var e=t.__H;if(t.__P&&e)try{e.__h.some(ci),e.__h.some(zc),e.__h=[]}catch(r){e.__h=[],Mt.__e(r,t.__v)}}while(Jl.length)}Mt.__k=Zh,Mt.__r=function(t){qh&&qh(t);var e=t.__c,r=e.__H;r&&(Nt==e?e.__h=[]:(r.__h.some(ci),r.__h.some(zc)),r.__h=[],r.__.some(function(o){o.__N&&(o.__=o.__N),o.u=o.__N=void 0})),Nt=e,zh=0},Mt.diffed=function(t){jh&&jh(t);var e=t.__c;e&&e.__H&&(e.__H.__h.length&&Gh(Kh.push(e)),e.__H.__.some(function(r){r.u&&(r.__H=r.u)})),Nt=null},Mt.__c=function(t,e){e.some(function(r){try{r.__h.some(ci),r.__h=r.__h.filter(function(o){return!o.__||zc(o)})}catch(o){r.__h=[function(){throw o}]}}),$h&&$h(t,e)},Mt.unmount=function(t){Wh&&Wh(t);var e,r,o=t.__c;o&&o.__H&&(o.__H.__.some(function(n){try{if(n.__P&&n.__c){if(r===void 0){for(r=t.__;r&&(!r.__c||!r.__c.__P);)r=r.__;r=r&&r.__c}n.__P=r,Gh(Jl.push(n))}else ci(n)}catch(s){e=s}}),o.__H=void 0,e&&Mt.__e(e,o.__v))};var Vh=typeof requestAnimationFrame=="function";function vk(t){var e=function(){clearTimeout(r),Vh&&cancelAnimationFrame(o),setTimeout(t)},r=setTimeout(e,35),o=Vh&&requestAnimationFrame(e)}function Gh(t){t!=1&&Hh==Mt.requestAnimationFrame||((Hh=Mt.requestAnimationFrame)||vk)(Sk)}function ci(t){var e=t.__c;typeof e=="function"&&(t.__c=void 0,e())}function zc(t){t.__c=t.__()}function Kc(t,e){return!t||t.length!=e.length||e.some(function(r,o){return!Gc(r,t[o])})}function Jh(t,e){return typeof e=="function"?e(t):e}var Ak="uplot",Tk="u-hz",Ek="u-vt",Ck="u-title",Pk="u-wrap",Ok="u-under",Bk="u-over",Rk="u-axis",Qn="u-off",Mk="u-select",Lk="u-cursor-x",Uk="u-cursor-y",Ik="u-cursor-pt",Fk="u-legend",Dk="u-live",Nk="u-inline",Hk="u-series",qk="u-marker",Qh="u-label",jk="u-value",pi="width",mi="height";var e0="bottom",Qs="left",Xc="right",dd="#000",t0=dd+"0",Yc="mousemove",r0="mousedown",Zc="mouseup",o0="mouseenter",n0="mouseleave",s0="dblclick",$k="resize",Wk="scroll",a0="change",of="dppxchange",pd="--",aa=typeof window<"u",rd=aa?document:null,ta=aa?window:null,Vk=aa?navigator:null,Ne,Ql;function od(){let t=devicePixelRatio;Ne!=t&&(Ne=t,Ql&&sd(a0,Ql,od),Ql=matchMedia(`(min-resolution: ${Ne-.001}dppx) and (max-resolution: ${Ne+.001}dppx)`),es(a0,Ql,od),ta.dispatchEvent(new CustomEvent(of)))}function pr(t,e){if(e!=null){let r=t.classList;!r.contains(e)&&r.add(e)}}function nd(t,e){let r=t.classList;r.contains(e)&&r.remove(e)}function rt(t,e,r){t.style[e]=r+"px"}function Xr(t,e,r,o){let n=rd.createElement(t);return e!=null&&pr(n,e),r?.insertBefore(n,o),n}function Br(t,e){return Xr("div",t,e)}var i0=new WeakMap;function uo(t,e,r,o,n){let s="translate("+e+"px,"+r+"px)",a=i0.get(t);s!=a&&(t.style.transform=s,i0.set(t,s),e<0||r<0||e>o||r>n?pr(t,Qn):nd(t,Qn))}var l0=new WeakMap;function f0(t,e,r){let o=e+r,n=l0.get(t);o!=n&&(l0.set(t,o),t.style.background=e,t.style.borderColor=r)}var u0=new WeakMap;function c0(t,e,r,o){let n=e+""+r,s=u0.get(t);n!=s&&(u0.set(t,n),t.style.height=r+"px",t.style.width=e+"px",t.style.marginLeft=o?-e/2+"px":0,t.style.marginTop=o?-r/2+"px":0)}var md={passive:!0},Gk={...md,capture:!0};function es(t,e,r,o){e.addEventListener(t,r,o?Gk:md)}function sd(t,e,r,o){e.removeEventListener(t,r,md)}aa&&od();function Yr(t,e,r,o){let n;r=r||0,o=o||e.length-1;let s=o<=2147483647;for(;o-r>1;)n=s?r+o>>1:mr((r+o)/2),e[n]<t?r=n:o=n;return t-e[r]<=e[o]-t?r:o}function N0(t){return(r,o,n)=>{let s=-1,a=-1;for(let i=o;i<=n;i++)if(t(r[i])){s=i;break}for(let i=n;i>=o;i--)if(t(r[i])){a=i;break}return[s,a]}}var H0=t=>t!=null,q0=t=>t!=null&&t>0,af=N0(H0),zk=N0(q0);function Kk(t,e,r,o=0,n=!1){let s=n?zk:af,a=n?q0:H0;[e,r]=s(t,e,r);let i=t[e],l=t[e];if(e>-1)if(o==1)i=t[e],l=t[r];else if(o==-1)i=t[r],l=t[e];else for(let f=e;f<=r;f++){let c=t[f];a(c)&&(c<i?i=c:c>l&&(l=c))}return[i??Xe,l??-Xe]}function lf(t,e,r,o){let n=m0(t),s=m0(e);t==e&&(n==-1?(t*=r,e/=r):(t/=r,e*=r));let a=r==10?Bo:j0,i=n==1?mr:Rr,l=s==1?Rr:mr,f=i(a(_t(t))),c=l(a(_t(e))),u=ra(r,f),p=ra(r,c);return r==10&&(f<0&&(u=Ye(u,-f)),c<0&&(p=Ye(p,-c))),o||r==2?(t=u*n,e=p*s):(t=G0(t,u),e=ff(e,p)),[t,e]}function hd(t,e,r,o){let n=lf(t,e,r,o);return t==0&&(n[0]=0),e==0&&(n[1]=0),n}var gd=.1,d0={mode:3,pad:gd},gi={pad:0,soft:null,mode:0},Xk={min:gi,max:gi};function nf(t,e,r,o){return uf(r)?p0(t,e,r):(gi.pad=r,gi.soft=o?0:null,gi.mode=o?3:0,p0(t,e,Xk))}function Ue(t,e){return t??e}function Yk(t,e,r){for(e=Ue(e,0),r=Ue(r,t.length-1);e<=r;){if(t[e]!=null)return!0;e++}return!1}function p0(t,e,r){let o=r.min,n=r.max,s=Ue(o.pad,0),a=Ue(n.pad,0),i=Ue(o.hard,-Xe),l=Ue(n.hard,Xe),f=Ue(o.soft,Xe),c=Ue(n.soft,-Xe),u=Ue(o.mode,0),p=Ue(n.mode,0),d=e-t,g=Bo(d),w=Zt(_t(t),_t(e)),y=Bo(w),S=_t(y-g);(d<1e-24||S>10)&&(d=0,(t==0||e==0)&&(d=1e-24,u==2&&f!=Xe&&(s=0),p==2&&c!=-Xe&&(a=0)));let b=d||w||1e3,A=Bo(b),_=ra(10,mr(A)),T=b*(d==0?t==0?.1:1:s),E=Ye(G0(t-T,_/10),24),O=t>=f&&(u==1||u==3&&E<=f||u==2&&E>=f)?f:Xe,P=Zt(i,E<O&&t>=O?O:Zr(O,E)),W=b*(d==0?e==0?.1:1:a),q=Ye(ff(e+W,_/10),24),L=e<=c&&(p==1||p==3&&q>=c||p==2&&q<=c)?c:-Xe,$=Zr(l,q>L&&e<=L?L:Zt(L,q));return P==$&&P==0&&($=100),[P,$]}var Zk=new Intl.NumberFormat(aa?Vk.language:"en-US"),xd=t=>Zk.format(t),hr=Math,rf=hr.PI,_t=hr.abs,mr=hr.floor,kt=hr.round,Rr=hr.ceil,Zr=hr.min,Zt=hr.max,ra=hr.pow,m0=hr.sign,Bo=hr.log10,j0=hr.log2,Jk=(t,e=1)=>hr.sinh(t)*e,Jc=(t,e=1)=>hr.asinh(t/e),Xe=1/0;function h0(t){return(Bo((t^t>>31)-(t>>31))|0)+1}function ad(t,e,r){return Zr(Zt(t,e),r)}function $0(t){return typeof t=="function"}function Ce(t){return $0(t)?t:()=>t}var Qk=()=>{},W0=t=>t,V0=(t,e)=>e,e_=t=>null,g0=t=>!0,x0=(t,e)=>t==e,t_=/\.\d*?(?=9{6,}|0{6,})/gm,ts=t=>{if(K0(t)||on.has(t))return t;let e=`${t}`,r=e.match(t_);if(r==null)return t;let o=r[0].length-1;if(e.indexOf("e-")!=-1){let[n,s]=e.split("e");return+`${ts(n)}e${s}`}return Ye(t,o)};function Zn(t,e){return ts(Ye(ts(t/e))*e)}function ff(t,e){return ts(Rr(ts(t/e))*e)}function G0(t,e){return ts(mr(ts(t/e))*e)}function Ye(t,e=0){if(K0(t))return t;let r=10**e,o=t*r*(1+Number.EPSILON);return kt(o)/r}var on=new Map;function z0(t){return((""+t).split(".")[1]||"").length}function yi(t,e,r,o){let n=[],s=o.map(z0);for(let a=e;a<r;a++){let i=_t(a),l=Ye(ra(t,a),i);for(let f=0;f<o.length;f++){let c=t==10?+`${o[f]}e${a}`:o[f]*l,u=(a>=0?0:i)+(a>=s[f]?0:s[f]),p=t==10?c:Ye(c,u);n.push(p),on.set(p,u)}}return n}var xi={},yd=[],oa=[null,null],rn=Array.isArray,K0=Number.isInteger,r_=t=>t===void 0;function y0(t){return typeof t=="string"}function uf(t){let e=!1;if(t!=null){let r=t.constructor;e=r==null||r==Object}return e}function o_(t){return t!=null&&typeof t=="object"}var n_=Object.getPrototypeOf(Uint8Array),X0="__proto__";function na(t,e=uf){let r;if(rn(t)){let o=t.find(n=>n!=null);if(rn(o)||e(o)){r=Array(t.length);for(let n=0;n<t.length;n++)r[n]=na(t[n],e)}else r=t.slice()}else if(t instanceof n_)r=t.slice();else if(e(t)){r={};for(let o in t)o!=X0&&(r[o]=na(t[o],e))}else r=t;return r}function ht(t){let e=arguments;for(let r=1;r<e.length;r++){let o=e[r];for(let n in o)n!=X0&&(uf(t[n])?ht(t[n],na(o[n])):t[n]=na(o[n]))}return t}var s_=0,a_=1,i_=2;function l_(t,e,r){for(let o=0,n,s=-1;o<e.length;o++){let a=e[o];if(a>s){for(n=a-1;n>=0&&t[n]==null;)t[n--]=null;for(n=a+1;n<r&&t[n]==null;)t[s=n++]=null}}}function f_(t,e){if(d_(t)){let a=t[0].slice();for(let i=1;i<t.length;i++)a.push(...t[i].slice(1));return p_(a[0])||(a=c_(a)),a}let r=new Set;for(let a=0;a<t.length;a++){let l=t[a][0],f=l.length;for(let c=0;c<f;c++)r.add(l[c])}let o=[Array.from(r).sort((a,i)=>a-i)],n=o[0].length,s=new Map;for(let a=0;a<n;a++)s.set(o[0][a],a);for(let a=0;a<t.length;a++){let i=t[a],l=i[0];for(let f=1;f<i.length;f++){let c=i[f],u=Array(n).fill(void 0),p=e?e[a][f]:a_,d=[];for(let g=0;g<c.length;g++){let w=c[g],y=s.get(l[g]);w===null?p!=s_&&(u[y]=w,p==i_&&d.push(y)):u[y]=w}l_(u,d,n),o.push(u)}}return o}var u_=typeof queueMicrotask>"u"?t=>Promise.resolve().then(t):queueMicrotask;function c_(t){let e=t[0],r=e.length,o=Array(r);for(let s=0;s<o.length;s++)o[s]=s;o.sort((s,a)=>e[s]-e[a]);let n=[];for(let s=0;s<t.length;s++){let a=t[s],i=Array(r);for(let l=0;l<r;l++)i[l]=a[o[l]];n.push(i)}return n}function d_(t){let e=t[0][0],r=e.length;for(let o=1;o<t.length;o++){let n=t[o][0];if(n.length!=r)return!1;if(n!=e){for(let s=0;s<r;s++)if(n[s]!=e[s])return!1}}return!0}function p_(t,e=100){let r=t.length;if(r<=1)return!0;let o=0,n=r-1;for(;o<=n&&t[o]==null;)o++;for(;n>=o&&t[n]==null;)n--;if(n<=o)return!0;let s=Zt(1,mr((n-o+1)/e));for(let a=t[o],i=o+s;i<=n;i+=s){let l=t[i];if(l!=null){if(l<=a)return!1;a=l}}return!0}var Y0=["January","February","March","April","May","June","July","August","September","October","November","December"],Z0=["Sunday","Monday","Tuesday","Wednesday","Thursday","Friday","Saturday"];function J0(t){return t.slice(0,3)}var m_=Z0.map(J0),h_=Y0.map(J0),g_={MMMM:Y0,MMM:h_,WWWW:Z0,WWW:m_};function di(t){return(t<10?"0":"")+t}function x_(t){return(t<10?"00":t<100?"0":"")+t}var y_={YYYY:t=>t.getFullYear(),YY:t=>(t.getFullYear()+"").slice(2),MMMM:(t,e)=>e.MMMM[t.getMonth()],MMM:(t,e)=>e.MMM[t.getMonth()],MM:t=>di(t.getMonth()+1),M:t=>t.getMonth()+1,DD:t=>di(t.getDate()),D:t=>t.getDate(),WWWW:(t,e)=>e.WWWW[t.getDay()],WWW:(t,e)=>e.WWW[t.getDay()],HH:t=>di(t.getHours()),H:t=>t.getHours(),h:t=>{let e=t.getHours();return e==0?12:e>12?e-12:e},AA:t=>t.getHours()>=12?"PM":"AM",aa:t=>t.getHours()>=12?"pm":"am",a:t=>t.getHours()>=12?"p":"a",mm:t=>di(t.getMinutes()),m:t=>t.getMinutes(),ss:t=>di(t.getSeconds()),s:t=>t.getSeconds(),fff:t=>x_(t.getMilliseconds())};function bd(t,e){e=e||g_;let r=[],o=/\{([a-z]+)\}|[^{]+/gi,n;for(;n=o.exec(t);)r.push(n[0][0]=="{"?y_[n[1]]:n[0]);return s=>{let a="";for(let i=0;i<r.length;i++)a+=typeof r[i]=="string"?r[i]:r[i](s,e);return a}}var b_=new Intl.DateTimeFormat().resolvedOptions().timeZone;function w_(t,e){let r;return e=="UTC"||e=="Etc/UTC"?r=new Date(+t+t.getTimezoneOffset()*6e4):e==b_?r=t:(r=new Date(t.toLocaleString("en-US",{timeZone:e})),r.setMilliseconds(t.getMilliseconds())),r}var Q0=t=>t%1==0,sf=[1,2,2.5,5],k_=yi(10,-32,0,sf),eg=yi(10,0,32,sf),__=eg.filter(Q0),Jn=k_.concat(eg),wd=`
`,tg="{YYYY}",b0=wd+tg,rg="{M}/{D}",hi=wd+rg,ef=hi+"/{YY}",og="{aa}",S_="{h}:{mm}",ea=S_+og,w0=wd+ea,k0=":{ss}",je=null;function ng(t){let e=t*1e3,r=e*60,o=r*60,n=o*24,s=n*30,a=n*365,l=(t==1?yi(10,0,3,sf).filter(Q0):yi(10,-3,0,sf)).concat([e,e*5,e*10,e*15,e*30,r,r*5,r*10,r*15,r*30,o,o*2,o*3,o*4,o*6,o*8,o*12,n,n*2,n*3,n*4,n*5,n*6,n*7,n*8,n*9,n*10,n*15,s,s*2,s*3,s*4,s*6,a,a*2,a*5,a*10,a*25,a*50,a*100]),f=[[a,tg,je,je,je,je,je,je,1],[n*28,"{MMM}",b0,je,je,je,je,je,1],[n,rg,b0,je,je,je,je,je,1],[o,"{h}"+og,ef,je,hi,je,je,je,1],[r,ea,ef,je,hi,je,je,je,1],[e,k0,ef+" "+ea,je,hi+" "+ea,je,w0,je,1],[t,k0+".{fff}",ef+" "+ea,je,hi+" "+ea,je,w0,je,1]];function c(u){return(p,d,g,w,y,S)=>{let b=[],A=y>=a,_=y>=s&&y<a,T=u(g),E=Ye(T*t,3),O=Qc(T.getFullYear(),A?0:T.getMonth(),_||A?1:T.getDate()),P=Ye(O*t,3);if(_||A){let W=_?y/s:0,q=A?y/a:0,L=E==P?E:Ye(Qc(O.getFullYear()+q,O.getMonth()+W,1)*t,3),$=new Date(kt(L/t)),F=$.getFullYear(),H=$.getMonth();for(let z=0;L<=w;z++){let j=Qc(F+q*z,H+W*z,1),N=j-u(Ye(j*t,3));L=Ye((+j+N)*t,3),L<=w&&b.push(L)}}else{let W=y>=n?n:y,q=mr(g)-mr(E),L=P+q+ff(E-P,W);b.push(L);let $=u(L),F=$.getHours()+$.getMinutes()/r+$.getSeconds()/o,H=y/o,z=p.axes[d]._space,j=S/z;for(;L=Ye(L+y,t==1?0:3),!(L>w);)if(H>1){let N=mr(Ye(F+H,6))%24,te=u(L).getHours()-N;te>1&&(te=-1),L-=te*o,F=(F+H)%24;let se=b[b.length-1];Ye((L-se)/y,3)*j>=.7&&b.push(L)}else b.push(L)}return b}}return[l,f,c]}var[v_,A_,T_]=ng(1),[E_,C_,P_]=ng(.001);yi(2,-53,53,[1]);function _0(t,e){return t.map(r=>r.map((o,n)=>n==0||n==8||o==null?o:e(n==1||r[8]==0?o:r[1]+o)))}function S0(t,e){return(r,o,n,s,a)=>{let i=e.find(g=>a>=g[0])||e[e.length-1],l,f,c,u,p,d;return o.map(g=>{let w=t(g),y=w.getFullYear(),S=w.getMonth(),b=w.getDate(),A=w.getHours(),_=w.getMinutes(),T=w.getSeconds(),E=y!=l&&i[2]||S!=f&&i[3]||b!=c&&i[4]||A!=u&&i[5]||_!=p&&i[6]||T!=d&&i[7]||i[1];return l=y,f=S,c=b,u=A,p=_,d=T,E(w)})}}function O_(t,e){let r=bd(e);return(o,n,s,a,i)=>n.map(l=>r(t(l)))}function Qc(t,e,r){return new Date(t,e,r)}function v0(t,e){return e(t)}var B_="{YYYY}-{MM}-{DD} {h}:{mm}{aa}";function A0(t,e){return(r,o,n,s)=>s==null?pd:e(t(o))}function R_(t,e){let r=t.series[e];return r.width?r.stroke(t,e):r.points.width?r.points.stroke(t,e):null}function M_(t,e){return t.series[e].fill(t,e)}var L_={show:!0,live:!0,isolate:!1,mount:Qk,markers:{show:!0,width:2,stroke:R_,fill:M_,dash:"solid"},idx:null,idxs:null,values:[]};function U_(t,e){let r=t.cursor.points,o=Br(),n=r.size(t,e);rt(o,pi,n),rt(o,mi,n);let s=n/-2;rt(o,"marginLeft",s),rt(o,"marginTop",s);let a=r.width(t,e,n);return a&&rt(o,"borderWidth",a),o}function I_(t,e){let r=t.series[e].points;return r._fill||r._stroke}function F_(t,e){let r=t.series[e].points;return r._stroke||r._fill}function D_(t,e){return t.series[e].points.size}var ed=[0,0];function N_(t,e,r){return ed[0]=e,ed[1]=r,ed}function tf(t,e,r,o=!0){return n=>{n.button==0&&(!o||n.target==e)&&r(n)}}function td(t,e,r,o=!0){return n=>{(!o||n.target==e)&&r(n)}}var H_={show:!0,x:!0,y:!0,lock:!1,move:N_,points:{one:!1,show:U_,size:D_,width:0,stroke:F_,fill:I_},bind:{mousedown:tf,mouseup:tf,click:tf,dblclick:tf,mousemove:td,mouseleave:td,mouseenter:td},drag:{setScale:!0,x:!0,y:!1,dist:0,uni:null,click:(t,e)=>{e.stopPropagation(),e.stopImmediatePropagation()},_x:!1,_y:!1},focus:{dist:(t,e,r,o,n)=>o-n,prox:-1,bias:0},hover:{skip:[void 0],prox:null,bias:0},left:-10,top:-10,idx:null,dataIdx:null,idxs:null,event:null},sg={show:!0,stroke:"rgba(0,0,0,0.07)",width:2},kd=ht({},sg,{filter:V0}),ag=ht({},kd,{size:10}),ig=ht({},sg,{show:!1}),_d='12px system-ui, -apple-system, "Segoe UI", Roboto, "Helvetica Neue", Arial, "Noto Sans", sans-serif, "Apple Color Emoji", "Segoe UI Emoji", "Segoe UI Symbol", "Noto Color Emoji"',lg="bold "+_d,fg=1.5,T0={show:!0,scale:"x",stroke:dd,space:50,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:lg,side:2,grid:kd,ticks:ag,border:ig,font:_d,lineGap:fg,rotate:0},q_="Value",j_="Time",E0={show:!0,scale:"x",auto:!1,sorted:1,min:Xe,max:-Xe,idxs:[]};function $_(t,e,r,o,n){return e.map(s=>s==null?"":xd(s))}function W_(t,e,r,o,n,s,a){let i=[],l=on.get(n)||0;r=a?r:Ye(ff(r,n),l);for(let f=r;f<=o;f=Ye(f+n,l))i.push(Object.is(f,-0)?0:f);return i}function id(t,e,r,o,n,s,a){let i=[],l=t.scales[t.axes[e].scale].log,f=l==10?Bo:j0,c=mr(f(r));n=ra(l,c),l==10&&(n=Jn[Yr(n,Jn)]);let u=r,p=n*l;l==10&&(p=Jn[Yr(p,Jn)]);do i.push(u),u=u+n,l==10&&!on.has(u)&&(u=Ye(u,on.get(n))),u>=p&&(n=u,p=n*l,l==10&&(p=Jn[Yr(p,Jn)]));while(u<=o);return i}function V_(t,e,r,o,n,s,a){let l=t.scales[t.axes[e].scale].asinh,f=o>l?id(t,e,Zt(l,r),o,n):[l],c=o>=0&&r<=0?[0]:[];return(r<-l?id(t,e,Zt(l,-o),-r,n):[l]).reverse().map(p=>-p).concat(c,f)}var ug=/./,G_=/[12357]/,z_=/[125]/,C0=/1/,ld=(t,e,r,o)=>t.map((n,s)=>e==4&&n==0||s%o==0&&r.test(n.toExponential()[n<0?1:0])?n:null);function K_(t,e,r,o,n){let s=t.axes[r],a=s.scale,i=t.scales[a],l=t.valToPos,f=s._space,c=l(10,a),u=l(9,a)-c>=f?ug:l(7,a)-c>=f?G_:l(5,a)-c>=f?z_:C0;if(u==C0){let p=_t(l(1,a)-c);if(p<f)return ld(e.slice().reverse(),i.distr,u,Rr(f/p)).reverse()}return ld(e,i.distr,u,1)}function X_(t,e,r,o,n){let s=t.axes[r],a=s.scale,i=s._space,l=t.valToPos,f=_t(l(1,a)-l(2,a));return f<i?ld(e.slice().reverse(),3,ug,Rr(i/f)).reverse():e}function Y_(t,e,r,o){return o==null?pd:e==null?"":xd(e)}var P0={show:!0,scale:"y",stroke:dd,space:30,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:lg,side:3,grid:kd,ticks:ag,border:ig,font:_d,lineGap:fg,rotate:0};function Z_(t,e){let r=3+(t||1)*2;return Ye(r*e,3)}function J_(t,e){let{scale:r,idxs:o}=t.series[0],n=t._data[0],s=t.valToPos(n[o[0]],r,!0),a=t.valToPos(n[o[1]],r,!0),i=_t(a-s),l=t.series[e],f=i/(l.points.space*Ne);return o[1]-o[0]<=f}var O0={scale:null,auto:!0,sorted:0,min:Xe,max:-Xe},cg=(t,e,r,o,n)=>n,B0={show:!0,auto:!0,sorted:0,gaps:cg,alpha:1,facets:[ht({},O0,{scale:"x"}),ht({},O0,{scale:"y"})]},R0={scale:"y",auto:!0,sorted:0,show:!0,spanGaps:!1,gaps:cg,alpha:1,points:{show:J_,filter:null},values:null,min:Xe,max:-Xe,idxs:[],path:null,clip:null};function Q_(t,e,r,o,n){return r/10}var dg={time:!0,auto:!0,distr:1,log:10,asinh:1,min:null,max:null,dir:1,ori:0},eS=ht({},dg,{time:!1,ori:1}),M0={};function pg(t,e){let r=M0[t];return r||(r={key:t,plots:[],sub(o){r.plots.push(o)},unsub(o){r.plots=r.plots.filter(n=>n!=o)},pub(o,n,s,a,i,l,f){for(let c=0;c<r.plots.length;c++)r.plots[c]!=n&&r.plots[c].pub(o,n,s,a,i,l,f)}},t!=null&&(M0[t]=r)),r}var sa=1,fd=2;function rs(t,e,r){let o=t.mode,n=t.series[e],s=o==2?t._data[e]:t._data,a=t.scales,i=t.bbox,l=s[0],f=o==2?s[1]:s[e],c=o==2?a[n.facets[0].scale]:a[t.series[0].scale],u=o==2?a[n.facets[1].scale]:a[n.scale],p=i.left,d=i.top,g=i.width,w=i.height,y=t.valToPosH,S=t.valToPosV;return c.ori==0?r(n,l,f,c,u,y,S,p,d,g,w,df,ia,mf,hg,xg):r(n,l,f,c,u,S,y,d,p,w,g,pf,la,Ad,gg,yg)}function Sd(t,e){let r=0,o=0,n=Ue(t.bands,yd);for(let s=0;s<n.length;s++){let a=n[s];a.series[0]==e?r=a.dir:a.series[1]==e&&(a.dir==1?o|=1:o|=2)}return[r,o==1?-1:o==2?1:o==3?2:0]}function tS(t,e,r,o,n){let s=t.mode,a=t.series[e],i=s==2?a.facets[1].scale:a.scale,l=t.scales[i];return n==-1?l.min:n==1?l.max:l.distr==3?l.dir==1?l.min:l.max:0}function Ro(t,e,r,o,n,s){return rs(t,e,(a,i,l,f,c,u,p,d,g,w,y)=>{let S=a.pxRound,b=f.dir*(f.ori==0?1:-1),A=f.ori==0?ia:la,_,T;b==1?(_=r,T=o):(_=o,T=r);let E=S(u(i[_],f,w,d)),O=S(p(l[_],c,y,g)),P=S(u(i[T],f,w,d)),W=S(p(s==1?c.max:c.min,c,y,g)),q=new Path2D(n);return A(q,P,W),A(q,E,W),A(q,E,O),q})}function cf(t,e,r,o,n,s){let a=null;if(t.length>0){a=new Path2D;let i=e==0?mf:Ad,l=r;for(let u=0;u<t.length;u++){let p=t[u];if(p[1]>p[0]){let d=p[0]-l;d>0&&i(a,l,o,d,o+s),l=p[1]}}let f=r+n-l,c=10;f>0&&i(a,l,o-c/2,f,o+s+c)}return a}function rS(t,e,r){let o=t[t.length-1];o&&o[0]==e?o[1]=r:t.push([e,r])}function vd(t,e,r,o,n,s,a){let i=[],l=t.length;for(let f=n==1?r:o;f>=r&&f<=o;f+=n)if(e[f]===null){let u=f,p=f;if(n==1)for(;++f<=o&&e[f]===null;)p=f;else for(;--f>=r&&e[f]===null;)p=f;let d=s(t[u]),g=p==u?d:s(t[p]),w=u-n;d=a<=0&&w>=0&&w<l?s(t[w]):d;let S=p+n;g=a>=0&&S>=0&&S<l?s(t[S]):g,g>=d&&i.push([d,g])}return i}function L0(t){return t==0?W0:t==1?kt:e=>Zn(e,t)}function mg(t){let e=t==0?df:pf,r=t==0?(n,s,a,i,l,f)=>{n.arcTo(s,a,i,l,f)}:(n,s,a,i,l,f)=>{n.arcTo(a,s,l,i,f)},o=t==0?(n,s,a,i,l)=>{n.rect(s,a,i,l)}:(n,s,a,i,l)=>{n.rect(a,s,l,i)};return(n,s,a,i,l,f=0,c=0)=>{f==0&&c==0?o(n,s,a,i,l):(f=Zr(f,i/2,l/2),c=Zr(c,i/2,l/2),e(n,s+f,a),r(n,s+i,a,s+i,a+l,f),r(n,s+i,a+l,s,a+l,c),r(n,s,a+l,s,a,c),r(n,s,a,s+i,a,f),n.closePath())}}var df=(t,e,r)=>{t.moveTo(e,r)},pf=(t,e,r)=>{t.moveTo(r,e)},ia=(t,e,r)=>{t.lineTo(e,r)},la=(t,e,r)=>{t.lineTo(r,e)},mf=mg(0),Ad=mg(1),hg=(t,e,r,o,n,s)=>{t.arc(e,r,o,n,s)},gg=(t,e,r,o,n,s)=>{t.arc(r,e,o,n,s)},xg=(t,e,r,o,n,s,a)=>{t.bezierCurveTo(e,r,o,n,s,a)},yg=(t,e,r,o,n,s,a)=>{t.bezierCurveTo(r,e,n,o,a,s)};function bg(t){return(e,r,o,n,s)=>rs(e,r,(a,i,l,f,c,u,p,d,g,w,y)=>{let{pxRound:S,points:b}=a,A,_;f.ori==0?(A=df,_=hg):(A=pf,_=gg);let T=Ye(b.width*Ne,3),E=(b.size-b.width)/2*Ne,O=Ye(E*2,3),P=new Path2D,W=new Path2D,{left:q,top:L,width:$,height:F}=e.bbox;mf(W,q-O,L-O,$+O*2,F+O*2);let H=z=>{if(l[z]!=null){let j=S(u(i[z],f,w,d)),N=S(p(l[z],c,y,g));A(P,j+E,N),_(P,j,N,E,0,rf*2)}};if(s)s.forEach(H);else for(let z=o;z<=n;z++)H(z);return{stroke:T>0?P:null,fill:P,clip:W,flags:sa|fd}})}function wg(t){return(e,r,o,n,s,a)=>{o!=n&&(s!=o&&a!=o&&t(e,r,o),s!=n&&a!=n&&t(e,r,n),t(e,r,a))}}var oS=wg(ia),nS=wg(la);function kg(t){let e=Ue(t?.alignGaps,0);return(r,o,n,s)=>rs(r,o,(a,i,l,f,c,u,p,d,g,w,y)=>{[n,s]=af(l,n,s);let S=a.pxRound,b=F=>S(u(F,f,w,d)),A=F=>S(p(F,c,y,g)),_,T;f.ori==0?(_=ia,T=oS):(_=la,T=nS);let E=f.dir*(f.ori==0?1:-1),O={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:sa},P=O.stroke,W=!1;if(s-n>=w*4){let F=G=>r.posToVal(G,f.key,!0),H=null,z=null,j,N,Q,Z=b(i[E==1?n:s]),te=b(i[n]),se=b(i[s]),re=F(E==1?te+1:se-1);for(let G=E==1?n:s;G>=n&&G<=s;G+=E){let R=i[G],Y=(E==1?R<re:R>re)?Z:b(R),D=l[G];Y==Z?D!=null?(N=D,H==null?(_(P,Y,A(N)),j=H=z=N):N<H?H=N:N>z&&(z=N)):D===null&&(W=!0):(H!=null&&T(P,Z,A(H),A(z),A(j),A(N)),D!=null?(N=D,_(P,Y,A(N)),H=z=j=N):(H=z=null,D===null&&(W=!0)),Z=Y,re=F(Z+E))}H!=null&&H!=z&&Q!=Z&&T(P,Z,A(H),A(z),A(j),A(N))}else for(let F=E==1?n:s;F>=n&&F<=s;F+=E){let H=l[F];H===null?W=!0:H!=null&&_(P,b(i[F]),A(H))}let[L,$]=Sd(r,o);if(a.fill!=null||L!=0){let F=O.fill=new Path2D(P),H=a.fillTo(r,o,a.min,a.max,L),z=A(H),j=b(i[n]),N=b(i[s]);E==-1&&([N,j]=[j,N]),_(F,N,z),_(F,j,z)}if(!a.spanGaps){let F=[];W&&F.push(...vd(i,l,n,s,E,b,e)),O.gaps=F=a.gaps(r,o,n,s,F),O.clip=cf(F,f.ori,d,g,w,y)}return $!=0&&(O.band=$==2?[Ro(r,o,n,s,P,-1),Ro(r,o,n,s,P,1)]:Ro(r,o,n,s,P,$)),O})}function sS(t){let e=Ue(t.align,1),r=Ue(t.ascDesc,!1),o=Ue(t.alignGaps,0),n=Ue(t.extend,!1);return(s,a,i,l)=>rs(s,a,(f,c,u,p,d,g,w,y,S,b,A)=>{[i,l]=af(u,i,l);let _=f.pxRound,{left:T,width:E}=s.bbox,O=te=>_(g(te,p,b,y)),P=te=>_(w(te,d,A,S)),W=p.ori==0?ia:la,q={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:sa},L=q.stroke,$=p.dir*(p.ori==0?1:-1),F=P(u[$==1?i:l]),H=O(c[$==1?i:l]),z=H,j=H;n&&e==-1&&(j=T,W(L,j,F)),W(L,H,F);for(let te=$==1?i:l;te>=i&&te<=l;te+=$){let se=u[te];if(se==null)continue;let re=O(c[te]),G=P(se);e==1?W(L,re,F):W(L,z,G),W(L,re,G),F=G,z=re}let N=z;n&&e==1&&(N=T+E,W(L,N,F));let[Q,Z]=Sd(s,a);if(f.fill!=null||Q!=0){let te=q.fill=new Path2D(L),se=f.fillTo(s,a,f.min,f.max,Q),re=P(se);W(te,N,re),W(te,j,re)}if(!f.spanGaps){let te=[];te.push(...vd(c,u,i,l,$,O,o));let se=f.width*Ne/2,re=r||e==1?se:-se,G=r||e==-1?-se:se;te.forEach(R=>{R[0]+=re,R[1]+=G}),q.gaps=te=f.gaps(s,a,i,l,te),q.clip=cf(te,p.ori,y,S,b,A)}return Z!=0&&(q.band=Z==2?[Ro(s,a,i,l,L,-1),Ro(s,a,i,l,L,1)]:Ro(s,a,i,l,L,Z)),q})}function U0(t,e,r,o,n,s,a=Xe){if(t.length>1){let i=null;for(let l=0,f=1/0;l<t.length;l++)if(e[l]!==void 0){if(i!=null){let c=_t(t[l]-t[i]);c<f&&(f=c,a=_t(r(t[l],o,n,s)-r(t[i],o,n,s)))}i=l}}return a}function aS(t){t=t||xi;let e=Ue(t.size,[.6,Xe,1]),r=t.align||0,o=t.gap||0,n=t.radius;n=n==null?[0,0]:typeof n=="number"?[n,0]:n;let s=Ce(n),a=1-e[0],i=Ue(e[1],Xe),l=Ue(e[2],1),f=Ue(t.disp,xi),c=Ue(t.each,d=>{}),{fill:u,stroke:p}=f;return(d,g,w,y)=>rs(d,g,(S,b,A,_,T,E,O,P,W,q,L)=>{let $=S.pxRound,F=r,H=o*Ne,z=i*Ne,j=l*Ne,N,Q;_.ori==0?[N,Q]=s(d,g):[Q,N]=s(d,g);let Z=_.dir*(_.ori==0?1:-1),te=_.ori==0?mf:Ad,se=_.ori==0?c:(ie,Je,bt,Is,Nn,no,Hn)=>{c(ie,Je,bt,Nn,Is,Hn,no)},re=Ue(d.bands,yd).find(ie=>ie.series[0]==g),G=re!=null?re.dir:0,R=S.fillTo(d,g,S.min,S.max,G),C=$(O(R,T,L,W)),Y,D,ye,Oe=q,me=$(S.width*Ne),xe=!1,lr=null,vr=null,Xo=null,Ms=null;u!=null&&(me==0||p!=null)&&(xe=!0,lr=u.values(d,g,w,y),vr=new Map,new Set(lr).forEach(ie=>{ie!=null&&vr.set(ie,new Path2D)}),me>0&&(Xo=p.values(d,g,w,y),Ms=new Map,new Set(Xo).forEach(ie=>{ie!=null&&Ms.set(ie,new Path2D)})));let{x0:Ls,size:ti}=f;if(Ls!=null&&ti!=null){F=1,b=Ls.values(d,g,w,y),Ls.unit==2&&(b=b.map(bt=>d.posToVal(P+bt*q,_.key,!0)));let ie=ti.values(d,g,w,y);ti.unit==2?D=ie[0]*q:D=E(ie[0],_,q,P)-E(0,_,q,P),Oe=U0(b,A,E,_,q,P,Oe),ye=Oe-D+H}else Oe=U0(b,A,E,_,q,P,Oe),ye=Oe*a+H,D=Oe-ye;ye<1&&(ye=0),me>=D/2&&(me=0),ye<5&&($=W0);let Ll=ye>0,Fn=Oe-ye-(Ll?me:0);D=$(ad(Fn,j,z)),Y=(F==0?D/2:F==Z?0:D)-F*Z*((F==0?H/2:0)+(Ll?me/2:0));let zt={stroke:null,fill:null,clip:null,band:null,gaps:null,flags:0},Us=xe?null:new Path2D,Co=null;if(re!=null)Co=d.data[re.series[1]];else{let{y0:ie,y1:Je}=f;ie!=null&&Je!=null&&(A=Je.values(d,g,w,y),Co=ie.values(d,g,w,y))}let Dn=N*D,ke=Q*D;for(let ie=Z==1?w:y;ie>=w&&ie<=y;ie+=Z){let Je=A[ie];if(Je==null)continue;if(Co!=null){let tr=Co[ie]??0;if(Je-tr==0)continue;C=O(tr,T,L,W)}let bt=_.distr!=2||f!=null?b[ie]:ie,Is=E(bt,_,q,P),Nn=O(Ue(Je,R),T,L,W),no=$(Is-Y),Hn=$(Zt(Nn,C)),fr=$(Zr(Nn,C)),Ar=Hn-fr;if(Je!=null){let tr=Je<0?ke:Dn,Wr=Je<0?Dn:ke;xe?(me>0&&Xo[ie]!=null&&te(Ms.get(Xo[ie]),no,fr+mr(me/2),D,Zt(0,Ar-me),tr,Wr),lr[ie]!=null&&te(vr.get(lr[ie]),no,fr+mr(me/2),D,Zt(0,Ar-me),tr,Wr)):te(Us,no,fr+mr(me/2),D,Zt(0,Ar-me),tr,Wr),se(d,g,ie,no-me/2,fr,D+me,Ar)}}return me>0?zt.stroke=xe?Ms:Us:xe||(zt._fill=S.width==0?S._fill:S._stroke??S._fill,zt.width=0),zt.fill=xe?vr:Us,zt})}function iS(t,e){let r=Ue(e?.alignGaps,0);return(o,n,s,a)=>rs(o,n,(i,l,f,c,u,p,d,g,w,y,S)=>{[s,a]=af(f,s,a);let b=i.pxRound,A=N=>b(p(N,c,y,g)),_=N=>b(d(N,u,S,w)),T,E,O;c.ori==0?(T=df,O=ia,E=xg):(T=pf,O=la,E=yg);let P=c.dir*(c.ori==0?1:-1),W=A(l[P==1?s:a]),q=W,L=[],$=[];for(let N=P==1?s:a;N>=s&&N<=a;N+=P)if(f[N]!=null){let Z=l[N],te=A(Z);L.push(q=te),$.push(_(f[N]))}let F={stroke:t(L,$,T,O,E,b),fill:null,clip:null,band:null,gaps:null,flags:sa},H=F.stroke,[z,j]=Sd(o,n);if(i.fill!=null||z!=0){let N=F.fill=new Path2D(H),Q=i.fillTo(o,n,i.min,i.max,z),Z=_(Q);O(N,q,Z),O(N,W,Z)}if(!i.spanGaps){let N=[];N.push(...vd(l,f,s,a,P,A,r)),F.gaps=N=i.gaps(o,n,s,a,N),F.clip=cf(N,c.ori,g,w,y,S)}return j!=0&&(F.band=j==2?[Ro(o,n,s,a,H,-1),Ro(o,n,s,a,H,1)]:Ro(o,n,s,a,H,j)),F})}function lS(t){return iS(fS,t)}function fS(t,e,r,o,n,s){let a=t.length;if(a<2)return null;let i=new Path2D;if(r(i,t[0],e[0]),a==2)o(i,t[1],e[1]);else{let l=Array(a),f=Array(a-1),c=Array(a-1),u=Array(a-1);for(let p=0;p<a-1;p++)c[p]=e[p+1]-e[p],u[p]=t[p+1]-t[p],f[p]=c[p]/u[p];l[0]=f[0];for(let p=1;p<a-1;p++)f[p]===0||f[p-1]===0||f[p-1]>0!=f[p]>0?l[p]=0:(l[p]=3*(u[p-1]+u[p])/((2*u[p]+u[p-1])/f[p-1]+(u[p]+2*u[p-1])/f[p]),isFinite(l[p])||(l[p]=0));l[a-1]=f[a-2];for(let p=0;p<a-1;p++)n(i,t[p]+u[p]/3,e[p]+l[p]*u[p]/3,t[p+1]-u[p]/3,e[p+1]-l[p+1]*u[p]/3,t[p+1],e[p+1])}return i}var ud=new Set;function I0(){for(let t of ud)t.syncRect(!0)}aa&&(es($k,ta,I0),es(Wk,ta,I0,!0),es(of,ta,()=>{jt.pxRatio=Ne}));var uS=kg(),cS=bg();function F0(t,e,r,o){return(o?[t[0],t[1]].concat(t.slice(2)):[t[0]].concat(t.slice(1))).map((s,a)=>cd(s,a,e,r))}function dS(t,e){return t.map((r,o)=>o==0?{}:ht({},e,r))}function cd(t,e,r,o){return ht({},e==0?r:o,t)}function _g(t,e,r){return e==null?oa:[e,r]}var pS=_g;function mS(t,e,r){return e==null?oa:nf(e,r,gd,!0)}function Sg(t,e,r,o){return e==null?oa:lf(e,r,t.scales[o].log,!1)}var hS=Sg;function vg(t,e,r,o){return e==null?oa:hd(e,r,t.scales[o].log,!1)}var gS=vg;function xS(t,e,r,o,n){let s=Zt(h0(t),h0(e)),a=e-t,i=Yr(n/o*a,r);do{let l=r[i],f=o*l/a;if(f>=n&&s+(l<5?on.get(l):0)<=17)return[l,f]}while(++i<r.length);return[0,0]}function D0(t){let e,r;return t=t.replace(/(\d+)px/,(o,n)=>(e=kt((r=+n)*Ne))+"px"),[t,e,r]}function yS(t){t.show&&[t.font,t.labelFont].forEach(e=>{let r=Ye(e[2]*Ne,1);e[0]=e[0].replace(/[0-9.]+px/,r+"px"),e[1]=r})}function jt(t,e,r){let o={mode:Ue(t.mode,1)},n=o.mode;function s(m,x,k,v){let B=x.valToPct(m);return v+k*(x.dir==-1?1-B:B)}function a(m,x,k,v){let B=x.valToPct(m);return v+k*(x.dir==-1?B:1-B)}function i(m,x,k,v){return x.ori==0?s(m,x,k,v):a(m,x,k,v)}o.valToPosH=s,o.valToPosV=a;let l=!1;o.status=0;let f=o.root=Br(Ak);if(t.id!=null&&(f.id=t.id),pr(f,t.class),t.title){let m=Br(Ck,f);m.textContent=t.title}let c=Xr("canvas"),u=o.ctx=c.getContext("2d"),p=Br(Pk,f);es("click",p,m=>{m.target===g&&(Qe!=zs||nt!=Ks)&&Dt.click(o,m)},!0);let d=o.under=Br(Ok,p);p.appendChild(c);let g=o.over=Br(Bk,p);t=na(t);let w=+Ue(t.pxAlign,1),y=L0(w);(t.plugins||[]).forEach(m=>{m.opts&&(t=m.opts(o,t)||t)});let S=t.ms||.001,b=o.series=n==1?F0(t.series||[],E0,R0,!1):dS(t.series||[null],B0),A=o.axes=F0(t.axes||[],T0,P0,!0),_=o.scales={},T=o.bands=t.bands||[];T.forEach(m=>{m.fill=Ce(m.fill||null),m.dir=Ue(m.dir,-1)});let E=n==2?b[1].facets[0].scale:b[0].scale,O={axes:ek,series:X2},P=(t.drawOrder||["axes","series"]).map(m=>O[m]);function W(m){let x=m.distr==3?k=>Bo(k>0?k:m.clamp(o,k,m.min,m.max,m.key)):m.distr==4?k=>Jc(k,m.asinh):m.distr==100?k=>m.fwd(k):k=>k;return k=>{let v=x(k),{_min:B,_max:U}=m,V=U-B;return(v-B)/V}}function q(m){let x=_[m];if(x==null){let k=(t.scales||xi)[m]||xi;if(k.from!=null){q(k.from);let v=ht({},_[k.from],k,{key:m});v.valToPct=W(v),_[m]=v}else{x=_[m]=ht({},m==E?dg:eS,k),x.key=m;let v=x.time,B=x.range,U=rn(B);if((m!=E||n==2&&!v)&&(U&&(B[0]==null||B[1]==null)&&(B={min:B[0]==null?d0:{mode:1,hard:B[0],soft:B[0]},max:B[1]==null?d0:{mode:1,hard:B[1],soft:B[1]}},U=!1),!U&&uf(B))){let V=B;B=(K,J,ne)=>J==null?oa:nf(J,ne,V)}x.range=Ce(B||(v?pS:m==E?x.distr==3?hS:x.distr==4?gS:_g:x.distr==3?Sg:x.distr==4?vg:mS)),x.auto=Ce(U?!1:x.auto),x.clamp=Ce(x.clamp||Q_),x._min=x._max=null,x.valToPct=W(x)}}}q("x"),q("y"),n==1&&b.forEach(m=>{q(m.scale)}),A.forEach(m=>{q(m.scale)});for(let m in t.scales)q(m);let L=_[E],$=L.distr,F,H;L.ori==0?(pr(f,Tk),F=s,H=a):(pr(f,Ek),F=a,H=s);let z={};for(let m in _){let x=_[m];(x.min!=null||x.max!=null)&&(z[m]={min:x.min,max:x.max},x.min=x.max=null)}let j=t.tzDate||(m=>new Date(kt(m/S))),N=t.fmtDate||bd,Q=S==1?T_(j):P_(j),Z=S0(j,_0(S==1?A_:C_,N)),te=A0(j,v0(B_,N)),se=[],re=o.legend=ht({},L_,t.legend),G=o.cursor=ht({},H_,{drag:{y:n==2}},t.cursor),R=re.show,C=G.show,Y=re.markers;re.idxs=se,Y.width=Ce(Y.width),Y.dash=Ce(Y.dash),Y.stroke=Ce(Y.stroke),Y.fill=Ce(Y.fill);let D,ye,Oe,me=[],xe=[],lr,vr=!1,Xo={};if(re.live){let m=b[1]?b[1].values:null;vr=m!=null,lr=vr?m(o,1,0):{_:0};for(let x in lr)Xo[x]=pd}if(R)if(D=Xr("table",Fk,f),Oe=Xr("tbody",null,D),re.mount(o,D),vr){ye=Xr("thead",null,D,Oe);let m=Xr("tr",null,ye);Xr("th",null,m);for(var Ms in lr)Xr("th",Qh,m).textContent=Ms}else pr(D,Nk),re.live&&pr(D,Dk);let Ls={show:!0},ti={show:!1};function Ll(m,x){if(x==0&&(vr||!re.live||n==2))return oa;let k=[],v=Xr("tr",Hk,Oe,Oe.childNodes[x]);pr(v,m.class),m.show||pr(v,Qn);let B=Xr("th",null,v);if(Y.show){let K=Br(qk,B);if(x>0){let J=Y.width(o,x);J&&(K.style.border=J+"px "+Y.dash(o,x)+" "+Y.stroke(o,x)),K.style.background=Y.fill(o,x)}}let U=Br(Qh,B);m.label instanceof HTMLElement?U.appendChild(m.label):U.textContent=m.label,x>0&&(Y.show||(U.style.color=m.width>0?Y.stroke(o,x):Y.fill(o,x)),zt("click",B,K=>{if(G._lock)return;jn(K);let J=b.indexOf(m);if((K.ctrlKey||K.metaKey)!=re.isolate){let ne=b.some((ae,fe)=>fe>0&&fe!=J&&ae.show);b.forEach((ae,fe)=>{fe>0&&ao(fe,ne?fe==J?Ls:ti:Ls,!0,mt.setSeries)})}else ao(J,{show:!m.show},!0,mt.setSeries)},!1),Ds&&zt(o0,B,K=>{G._lock||(jn(K),ao(b.indexOf(m),Ys,!0,mt.setSeries))},!1));for(var V in lr){let K=Xr("td",jk,v);K.textContent="--",k.push(K)}return[v,k]}let Fn=new Map;function zt(m,x,k,v=!0){let B=Fn.get(x)||{},U=G.bind[m](o,x,k,v);U&&(es(m,x,B[m]=U),Fn.set(x,B))}function Us(m,x,k){let v=Fn.get(x)||{};for(let B in v)(m==null||B==m)&&(sd(B,x,v[B]),delete v[B]);m==null&&Fn.delete(x)}let Co=0,Dn=0,ke=0,ie=0,Je=0,bt=0,Is=Je,Nn=bt,no=ke,Hn=ie,fr=0,Ar=0,tr=0,Wr=0;o.bbox={};let hc=!1,Ul=!1,Fs=!1,qn=!1,Il=!1,Tr=!1;function gc(m,x,k){(k||m!=o.width||x!=o.height)&&Zm(m,x),$s(!1),Fs=!0,Ul=!0,Ws()}function Zm(m,x){o.width=Co=ke=m,o.height=Dn=ie=x,Je=bt=0,j2(),$2();let k=o.bbox;fr=k.left=Zn(Je*Ne,.5),Ar=k.top=Zn(bt*Ne,.5),tr=k.width=Zn(ke*Ne,.5),Wr=k.height=Zn(ie*Ne,.5)}let N2=3;function H2(){let m=!1,x=0;for(;!m;){x++;let k=J2(x),v=Q2(x);m=x==N2||k&&v,m||(Zm(o.width,o.height),Ul=!0)}}function q2({width:m,height:x}){gc(m,x)}o.setSize=q2;function j2(){let m=!1,x=!1,k=!1,v=!1;A.forEach((B,U)=>{if(B.show&&B._show){let{side:V,_size:K}=B,J=V%2,ne=B.label!=null?B.labelSize:0,ae=K+ne;ae>0&&(J?(ke-=ae,V==3?(Je+=ae,v=!0):k=!0):(ie-=ae,V==0?(bt+=ae,m=!0):x=!0))}}),$n[0]=m,$n[1]=k,$n[2]=x,$n[3]=v,ke-=Yo[1]+Yo[3],Je+=Yo[3],ie-=Yo[2]+Yo[0],bt+=Yo[0]}function $2(){let m=Je+ke,x=bt+ie,k=Je,v=bt;function B(U,V){switch(U){case 1:return m+=V,m-V;case 2:return x+=V,x-V;case 3:return k-=V,k+V;case 0:return v-=V,v+V}}A.forEach((U,V)=>{if(U.show&&U._show){let K=U.side;U._pos=B(K,U._size),U.label!=null&&(U._lpos=B(K,U.labelSize))}})}if(G.dataIdx==null){let m=G.hover,x=m.skip=new Set(m.skip??[]);x.add(void 0);let k=m.prox=Ce(m.prox),v=m.bias??=0;G.dataIdx=(B,U,V,K)=>{if(U==0)return V;let J=V,ne=k(B,U,V,K)??Xe,ae=ne>=0&&ne<Xe,fe=L.ori==0?ke:ie,be=G.left,Fe=e[0],Me=e[U];if(x.has(Me[V])){J=null;let Te=null,ge=null,de;if(v==0||v==-1)for(de=V;Te==null&&de-- >0;)x.has(Me[de])||(Te=de);if(v==0||v==1)for(de=V;ge==null&&de++<Me.length;)x.has(Me[de])||(ge=de);if(Te!=null||ge!=null)if(ae){let tt=Te==null?-1/0:F(Fe[Te],L,fe,0),ft=ge==null?1/0:F(Fe[ge],L,fe,0),Rt=be-tt,ze=ft-be;Rt<=ze?Rt<=ne&&(J=Te):ze<=ne&&(J=ge)}else J=ge==null?Te:Te==null?ge:V-Te<=ge-V?Te:ge}else ae&&_t(be-F(Fe[V],L,fe,0))>ne&&(J=null);return J}}let jn=m=>{G.event=m};G.idxs=se,G._lock=!1;let qt=G.points;qt.show=Ce(qt.show),qt.size=Ce(qt.size),qt.stroke=Ce(qt.stroke),qt.width=Ce(qt.width),qt.fill=Ce(qt.fill);let so=o.focus=ht({},t.focus||{alpha:.3},G.focus),Ds=so.prox>=0,Ns=Ds&&qt.one,Er=[],Hs=[],qs=[];function Jm(m,x){let k=qt.show(o,x);if(k instanceof HTMLElement)return pr(k,Ik),pr(k,m.class),uo(k,-10,-10,ke,ie),g.insertBefore(k,Er[x]),k}function Qm(m,x){if(n==1||x>0){let k=n==1&&_[m.scale].time,v=m.value;m.value=k?y0(v)?A0(j,v0(v,N)):v||te:v||Y_,m.label=m.label||(k?j_:q_)}if(Ns||x>0){m.width=m.width==null?1:m.width,m.paths=m.paths||uS||e_,m.fillTo=Ce(m.fillTo||tS),m.pxAlign=+Ue(m.pxAlign,w),m.pxRound=L0(m.pxAlign),m.stroke=Ce(m.stroke||null),m.fill=Ce(m.fill||null),m._stroke=m._fill=m._paths=m._focus=null;let k=Z_(Zt(1,m.width),1),v=m.points=ht({},{size:k,width:Zt(1,k*.2),stroke:m.stroke,space:k*2,paths:cS,_stroke:null,_fill:null},m.points);v.show=Ce(v.show),v.filter=Ce(v.filter),v.fill=Ce(v.fill),v.stroke=Ce(v.stroke),v.paths=Ce(v.paths),v.pxAlign=m.pxAlign}if(R){let k=Ll(m,x);me.splice(x,0,k[0]),xe.splice(x,0,k[1]),re.values.push(null)}if(C){se.splice(x,0,null);let k=null;Ns?x==0&&(k=Jm(m,x)):x>0&&(k=Jm(m,x)),Er.splice(x,0,k),Hs.splice(x,0,0),qs.splice(x,0,0)}Bt("addSeries",x)}function W2(m,x){x=x??b.length,m=n==1?cd(m,x,E0,R0):cd(m,x,{},B0),b.splice(x,0,m),Qm(b[x],x)}o.addSeries=W2;function V2(m){if(b.splice(m,1),R){re.values.splice(m,1),xe.splice(m,1);let x=me.splice(m,1)[0];Us(null,x.firstChild),x.remove()}C&&(se.splice(m,1),Er.splice(m,1)[0].remove(),Hs.splice(m,1),qs.splice(m,1)),Bt("delSeries",m)}o.delSeries=V2;let $n=[!1,!1,!1,!1];function G2(m,x){if(m._show=m.show,m.show){let k=m.side%2,v=_[m.scale];v==null&&(m.scale=k?b[1].scale:E,v=_[m.scale]);let B=v.time;m.size=Ce(m.size),m.space=Ce(m.space),m.rotate=Ce(m.rotate),rn(m.incrs)&&m.incrs.forEach(V=>{!on.has(V)&&on.set(V,z0(V))}),m.incrs=Ce(m.incrs||(v.distr==2?__:B?S==1?v_:E_:Jn)),m.splits=Ce(m.splits||(B&&v.distr==1?Q:v.distr==3?id:v.distr==4?V_:W_)),m.stroke=Ce(m.stroke),m.grid.stroke=Ce(m.grid.stroke),m.ticks.stroke=Ce(m.ticks.stroke),m.border.stroke=Ce(m.border.stroke);let U=m.values;m.values=rn(U)&&!rn(U[0])?Ce(U):B?rn(U)?S0(j,_0(U,N)):y0(U)?O_(j,U):U||Z:U||$_,m.filter=Ce(m.filter||(v.distr>=3&&v.log==10?K_:v.distr==3&&v.log==2?X_:V0)),m.font=D0(m.font),m.labelFont=D0(m.labelFont),m._size=m.size(o,null,x,0),m._space=m._rotate=m._incrs=m._found=m._splits=m._values=null,m._size>0&&($n[x]=!0,m._el=Br(Rk,p))}}function ri(m,x,k,v){let[B,U,V,K]=k,J=x%2,ne=0;return J==0&&(K||U)&&(ne=x==0&&!B||x==2&&!V?kt(T0.size/3):0),J==1&&(B||V)&&(ne=x==1&&!U||x==3&&!K?kt(P0.size/2):0),ne}let eh=o.padding=(t.padding||[ri,ri,ri,ri]).map(m=>Ce(Ue(m,ri))),Yo=o._padding=eh.map((m,x)=>m(o,x,$n,0)),Ft,Et=null,Ct=null,Fl=n==1?b[0].idxs:null,Vr=null,oi=!1;function th(m,x){if(e=m??[],o.data=o._data=e,n==2){Ft=0;for(let k=1;k<b.length;k++)Ft+=e[k][0].length}else{e.length==0&&(o.data=o._data=e=[[]]),Vr=e[0],Ft=Vr.length;let k=e;if($==2){k=e.slice();let v=k[0]=Array(Ft);for(let B=0;B<Ft;B++)v[B]=B}o._data=e=k}if($s(!0),Bt("setData"),$==2&&(Fs=!0),x!==!1){let k=L;k.auto(o,oi)?xc():Jo(E,k.min,k.max),qn=qn||G.left>=0,Tr=!0,Ws()}}o.setData=th;function xc(){oi=!0;let m,x;n==1&&(Ft>0?(Et=Fl[0]=0,Ct=Fl[1]=Ft-1,m=e[0][Et],x=e[0][Ct],$==2?(m=Et,x=Ct):m==x&&($==3?[m,x]=lf(m,m,L.log,!1):$==4?[m,x]=hd(m,m,L.log,!1):L.time?x=m+kt(86400/S):[m,x]=nf(m,x,gd,!0))):(Et=Fl[0]=m=null,Ct=Fl[1]=x=null)),Jo(E,m,x)}let Dl,js,yc,bc,wc,kc,_c,Sc,vc,rr;function rh(m,x,k,v,B,U){m??=t0,k??=yd,v??="butt",B??=t0,U??="round",m!=Dl&&(u.strokeStyle=Dl=m),B!=js&&(u.fillStyle=js=B),x!=yc&&(u.lineWidth=yc=x),U!=wc&&(u.lineJoin=wc=U),v!=kc&&(u.lineCap=kc=v),k!=bc&&u.setLineDash(bc=k)}function oh(m,x,k,v){x!=js&&(u.fillStyle=js=x),m!=_c&&(u.font=_c=m),k!=Sc&&(u.textAlign=Sc=k),v!=vc&&(u.textBaseline=vc=v)}function Ac(m,x,k,v,B=0){if(v.length>0&&m.auto(o,oi)&&(x==null||x.min==null)){let U=Ue(Et,0),V=Ue(Ct,v.length-1),K=k.min==null?Kk(v,U,V,B,m.distr==3):[k.min,k.max];m.min=Zr(m.min,k.min=K[0]),m.max=Zt(m.max,k.max=K[1])}}let nh={min:null,max:null};function z2(){for(let v in _){let B=_[v];z[v]==null&&(B.min==null||z[E]!=null&&B.auto(o,oi))&&(z[v]=nh)}for(let v in _){let B=_[v];z[v]==null&&B.from!=null&&z[B.from]!=null&&(z[v]=nh)}z[E]!=null&&$s(!0);let m={};for(let v in z){let B=z[v];if(B!=null){let U=m[v]=na(_[v],o_);if(B.min!=null)ht(U,B);else if(v!=E||n==2)if(Ft==0&&U.from==null){let V=U.range(o,null,null,v);U.min=V[0],U.max=V[1]}else U.min=Xe,U.max=-Xe}}if(Ft>0){b.forEach((v,B)=>{if(n==1){let U=v.scale,V=z[U];if(V==null)return;let K=m[U];if(B==0){let J=K.range(o,K.min,K.max,U);K.min=J[0],K.max=J[1],Et=Yr(K.min,e[0]),Ct=Yr(K.max,e[0]),Ct-Et>1&&(e[0][Et]<K.min&&Et++,e[0][Ct]>K.max&&Ct--),v.min=Vr[Et],v.max=Vr[Ct]}else v.show&&v.auto&&Ac(K,V,v,e[B],v.sorted);v.idxs[0]=Et,v.idxs[1]=Ct}else if(B>0&&v.show&&v.auto){let[U,V]=v.facets,K=U.scale,J=V.scale,[ne,ae]=e[B],fe=m[K],be=m[J];fe!=null&&Ac(fe,z[K],U,ne,U.sorted),be!=null&&Ac(be,z[J],V,ae,V.sorted),v.min=V.min,v.max=V.max}});for(let v in m){let B=m[v],U=z[v];if(B.from==null&&(U==null||U.min==null)){let V=B.range(o,B.min==Xe?null:B.min,B.max==-Xe?null:B.max,v);B.min=V[0],B.max=V[1]}}}for(let v in m){let B=m[v];if(B.from!=null){let U=m[B.from];if(U.min==null)B.min=B.max=null;else{let V=B.range(o,U.min,U.max,v);B.min=V[0],B.max=V[1]}}}let x={},k=!1;for(let v in m){let B=m[v],U=_[v];if(U.min!=B.min||U.max!=B.max){U.min=B.min,U.max=B.max;let V=U.distr;U._min=V==3?Bo(U.min):V==4?Jc(U.min,U.asinh):V==100?U.fwd(U.min):U.min,U._max=V==3?Bo(U.max):V==4?Jc(U.max,U.asinh):V==100?U.fwd(U.max):U.max,x[v]=k=!0}}if(k){b.forEach((v,B)=>{n==2?B>0&&x.y&&(v._paths=null):x[v.scale]&&(v._paths=null)});for(let v in x)Fs=!0,Bt("setScale",v);C&&G.left>=0&&(qn=Tr=!0)}for(let v in z)z[v]=null}function K2(m){let x=ad(Et-1,0,Ft-1),k=ad(Ct+1,0,Ft-1);for(;m[x]==null&&x>0;)x--;for(;m[k]==null&&k<Ft-1;)k++;return[x,k]}function X2(){if(Ft>0){let m=b.some(x=>x._focus)&&rr!=so.alpha;m&&(u.globalAlpha=rr=so.alpha),b.forEach((x,k)=>{if(k>0&&x.show&&(sh(k,!1),sh(k,!0),x._paths==null)){let v=rr;rr!=x.alpha&&(u.globalAlpha=rr=x.alpha);let B=n==2?[0,e[k][0].length-1]:K2(e[k]);x._paths=x.paths(o,k,B[0],B[1]),rr!=v&&(u.globalAlpha=rr=v)}}),b.forEach((x,k)=>{if(k>0&&x.show){let v=rr;rr!=x.alpha&&(u.globalAlpha=rr=x.alpha),x._paths!=null&&ah(k,!1);{let B=x._paths!=null?x._paths.gaps:null,U=x.points.show(o,k,Et,Ct,B),V=x.points.filter(o,k,U,B);(U||V)&&(x.points._paths=x.points.paths(o,k,Et,Ct,V),ah(k,!0))}rr!=v&&(u.globalAlpha=rr=v),Bt("drawSeries",k)}}),m&&(u.globalAlpha=rr=1)}}function sh(m,x){let k=x?b[m].points:b[m];k._stroke=k.stroke(o,m),k._fill=k.fill(o,m)}function ah(m,x){let k=x?b[m].points:b[m],{stroke:v,fill:B,clip:U,flags:V,_stroke:K=k._stroke,_fill:J=k._fill,_width:ne=k.width}=k._paths;ne=Ye(ne*Ne,3);let ae=null,fe=ne%2/2;x&&J==null&&(J=ne>0?"#fff":K);let be=k.pxAlign==1&&fe>0;if(be&&u.translate(fe,fe),!x){let Fe=fr-ne/2,Me=Ar-ne/2,Te=tr+ne,ge=Wr+ne;ae=new Path2D,ae.rect(Fe,Me,Te,ge)}x?Tc(K,ne,k.dash,k.cap,J,v,B,V,U):Y2(m,K,ne,k.dash,k.cap,J,v,B,V,ae,U),be&&u.translate(-fe,-fe)}function Y2(m,x,k,v,B,U,V,K,J,ne,ae){let fe=!1;J!=0&&T.forEach((be,Fe)=>{if(be.series[0]==m){let Me=b[be.series[1]],Te=e[be.series[1]],ge=(Me._paths||xi).band;rn(ge)&&(ge=be.dir==1?ge[0]:ge[1]);let de,tt=null;Me.show&&ge&&Yk(Te,Et,Ct)?(tt=be.fill(o,Fe)||U,de=Me._paths.clip):ge=null,Tc(x,k,v,B,tt,V,K,J,ne,ae,de,ge),fe=!0}}),fe||Tc(x,k,v,B,U,V,K,J,ne,ae)}let ih=sa|fd;function Tc(m,x,k,v,B,U,V,K,J,ne,ae,fe){rh(m,x,k,v,B),(J||ne||fe)&&(u.save(),J&&u.clip(J),ne&&u.clip(ne)),fe?(K&ih)==ih?(u.clip(fe),ae&&u.clip(ae),Hl(B,V),Nl(m,U,x)):K&fd?(Hl(B,V),u.clip(fe),Nl(m,U,x)):K&sa&&(u.save(),u.clip(fe),ae&&u.clip(ae),Hl(B,V),u.restore(),Nl(m,U,x)):(Hl(B,V),Nl(m,U,x)),(J||ne||fe)&&u.restore()}function Nl(m,x,k){k>0&&(x instanceof Map?x.forEach((v,B)=>{u.strokeStyle=Dl=B,u.stroke(v)}):x!=null&&m&&u.stroke(x))}function Hl(m,x){x instanceof Map?x.forEach((k,v)=>{u.fillStyle=js=v,u.fill(k)}):x!=null&&m&&u.fill(x)}function Z2(m,x,k,v){let B=A[m],U;if(v<=0)U=[0,0];else{let V=B._space=B.space(o,m,x,k,v),K=B._incrs=B.incrs(o,m,x,k,v,V);U=xS(x,k,K,v,V)}return B._found=U}function Ec(m,x,k,v,B,U,V,K,J,ne){let ae=V%2/2;w==1&&u.translate(ae,ae),rh(K,V,J,ne,K),u.beginPath();let fe,be,Fe,Me,Te=B+(v==0||v==3?-U:U);k==0?(be=B,Me=Te):(fe=B,Fe=Te);for(let ge=0;ge<m.length;ge++)x[ge]!=null&&(k==0?fe=Fe=m[ge]:be=Me=m[ge],u.moveTo(fe,be),u.lineTo(Fe,Me));u.stroke(),w==1&&u.translate(-ae,-ae)}function J2(m){let x=!0;return A.forEach((k,v)=>{if(!k.show)return;let B=_[k.scale];if(B.min==null){k._show&&(x=!1,k._show=!1,$s(!1));return}else k._show||(x=!1,k._show=!0,$s(!1));let U=k.side,V=U%2,{min:K,max:J}=B,[ne,ae]=Z2(v,K,J,V==0?ke:ie);if(ae==0)return;let fe=B.distr==2,be=k._splits=k.splits(o,v,K,J,ne,ae,fe),Fe=B.distr==2?be.map(de=>Vr[de]):be,Me=B.distr==2?Vr[be[1]]-Vr[be[0]]:ne,Te=k._values=k.values(o,k.filter(o,Fe,v,ae,Me),v,ae,Me);k._rotate=U==2?k.rotate(o,Te,v,ae):0;let ge=k._size;k._size=Rr(k.size(o,Te,v,m)),ge!=null&&k._size!=ge&&(x=!1)}),x}function Q2(m){let x=!0;return eh.forEach((k,v)=>{let B=k(o,v,$n,m);B!=Yo[v]&&(x=!1),Yo[v]=B}),x}function ek(){for(let m=0;m<A.length;m++){let x=A[m];if(!x.show||!x._show)continue;let k=x.side,v=k%2,B,U,V=x.stroke(o,m),K=k==0||k==3?-1:1,[J,ne]=x._found;if(x.label!=null){let Xt=x.labelGap*K,dr=kt((x._lpos+Xt)*Ne);oh(x.labelFont[0],V,"center",k==2?"top":e0),u.save(),v==1?(B=U=0,u.translate(dr,kt(Ar+Wr/2)),u.rotate((k==3?-rf:rf)/2)):(B=kt(fr+tr/2),U=dr);let Gn=$0(x.label)?x.label(o,m,J,ne):x.label;u.fillText(Gn,B,U),u.restore()}if(ne==0)continue;let ae=_[x.scale],fe=v==0?tr:Wr,be=v==0?fr:Ar,Fe=x._splits,Me=ae.distr==2?Fe.map(Xt=>Vr[Xt]):Fe,Te=ae.distr==2?Vr[Fe[1]]-Vr[Fe[0]]:J,ge=x.ticks,de=x.border,tt=ge.show?ge.size:0,ft=kt(tt*Ne),Rt=kt((x.alignTo==2?x._size-tt-x.gap:x.gap)*Ne),ze=x._rotate*-rf/180,ut=y(x._pos*Ne),ur=(ft+Rt)*K,Kt=ut+ur;U=v==0?Kt:0,B=v==1?Kt:0;let Cr=x.font[0],Gr=x.align==1?Qs:x.align==2?Xc:ze>0?Qs:ze<0?Xc:v==0?"center":k==3?Xc:Qs,lo=ze||v==1?"middle":k==2?"top":e0;oh(Cr,V,Gr,lo);let cr=x.font[1]*x.lineGap,Pr=Fe.map(Xt=>y(i(Xt,ae,fe,be))),zr=x._values;for(let Xt=0;Xt<zr.length;Xt++){let dr=zr[Xt];if(dr!=null){v==0?B=Pr[Xt]:U=Pr[Xt],dr=""+dr;let Gn=dr.indexOf(`
`)==-1?[dr]:dr.split(/\n/gm);for(let Yt=0;Yt<Gn.length;Yt++){let Th=Gn[Yt];ze?(u.save(),u.translate(B,U+Yt*cr),u.rotate(ze),u.fillText(Th,0,0),u.restore()):u.fillText(Th,B,U+Yt*cr)}}}ge.show&&Ec(Pr,ge.filter(o,Me,m,ne,Te),v,k,ut,ft,Ye(ge.width*Ne,3),ge.stroke(o,m),ge.dash,ge.cap);let fo=x.grid;fo.show&&Ec(Pr,fo.filter(o,Me,m,ne,Te),v,v==0?2:1,v==0?Ar:fr,v==0?Wr:tr,Ye(fo.width*Ne,3),fo.stroke(o,m),fo.dash,fo.cap),de.show&&Ec([ut],[1],v==0?1:0,v==0?1:2,v==1?Ar:fr,v==1?Wr:tr,Ye(de.width*Ne,3),de.stroke(o,m),de.dash,de.cap)}Bt("drawAxes")}function $s(m){b.forEach((x,k)=>{k>0&&(x._paths=null,m&&(n==1?(x.min=null,x.max=null):x.facets.forEach(v=>{v.min=null,v.max=null})))})}let ql=!1,Cc=!1,ni=[];function tk(){Cc=!1;for(let m=0;m<ni.length;m++)Bt(...ni[m]);ni.length=0}function Ws(){ql||(u_(lh),ql=!0)}function rk(m,x=!1){ql=!0,Cc=x,m(o),lh(),x&&ni.length>0&&queueMicrotask(tk)}o.batch=rk;function lh(){if(hc&&(z2(),hc=!1),Fs&&(H2(),Fs=!1),Ul){if(rt(d,Qs,Je),rt(d,"top",bt),rt(d,pi,ke),rt(d,mi,ie),rt(g,Qs,Je),rt(g,"top",bt),rt(g,pi,ke),rt(g,mi,ie),rt(p,pi,Co),rt(p,mi,Dn),c.width=kt(Co*Ne),c.height=kt(Dn*Ne),A.forEach(({_el:m,_show:x,_size:k,_pos:v,side:B})=>{if(m!=null)if(x){let U=B===3||B===0?k:0,V=B%2==1;rt(m,V?"left":"top",v-U),rt(m,V?"width":"height",k),rt(m,V?"top":"left",V?bt:Je),rt(m,V?"height":"width",V?ie:ke),nd(m,Qn)}else pr(m,Qn)}),Dl=js=yc=wc=kc=_c=Sc=vc=bc=null,rr=1,ii(!0),Je!=Is||bt!=Nn||ke!=no||ie!=Hn){$s(!1);let m=ke/no,x=ie/Hn;if(C&&!qn&&G.left>=0){G.left*=m,G.top*=x,Vs&&uo(Vs,kt(G.left),0,ke,ie),Gs&&uo(Gs,0,kt(G.top),ke,ie);for(let k=0;k<Er.length;k++){let v=Er[k];v!=null&&(Hs[k]*=m,qs[k]*=x,uo(v,Rr(Hs[k]),Rr(qs[k]),ke,ie))}}if(et.show&&!Il&&et.left>=0&&et.width>0){et.left*=m,et.width*=m,et.top*=x,et.height*=x;for(let k in Lc)rt(Xs,k,et[k])}Is=Je,Nn=bt,no=ke,Hn=ie}Bt("setSize"),Ul=!1}Co>0&&Dn>0&&(u.clearRect(0,0,c.width,c.height),Bt("drawClear"),P.forEach(m=>m()),Bt("draw")),et.show&&Il&&(jl(et),Il=!1),C&&qn&&(Vn(null,!0,!1),qn=!1),re.show&&re.live&&Tr&&(Rc(),Tr=!1),l||(l=!0,o.status=1,Bt("ready")),oi=!1,ql=!1}o.redraw=(m,x)=>{Fs=x||!1,m!==!1?Jo(E,L.min,L.max):Ws()};function Pc(m,x){let k=_[m];if(k.from==null){if(Ft==0){let v=k.range(o,x.min,x.max,m);x.min=v[0],x.max=v[1]}if(x.min>x.max){let v=x.min;x.min=x.max,x.max=v}if(Ft>1&&x.min!=null&&x.max!=null&&x.max-x.min<1e-16)return;m==E&&k.distr==2&&Ft>0&&(x.min=Yr(x.min,e[0]),x.max=Yr(x.max,e[0]),x.min==x.max&&x.max++),z[m]=x,hc=!0,Ws()}}o.setScale=Pc;let Oc,Bc,Vs,Gs,fh,uh,zs,Ks,ch,dh,Qe,nt,Zo=!1,Dt=G.drag,Pt=Dt.x,Ot=Dt.y;C&&(G.x&&(Oc=Br(Lk,g)),G.y&&(Bc=Br(Uk,g)),L.ori==0?(Vs=Oc,Gs=Bc):(Vs=Bc,Gs=Oc),Qe=G.left,nt=G.top);let et=o.select=ht({show:!0,over:!0,left:0,width:0,top:0,height:0},t.select),Xs=et.show?Br(Mk,et.over?g:d):null;function jl(m,x){if(et.show){for(let k in m)et[k]=m[k],k in Lc&&rt(Xs,k,m[k]);x!==!1&&Bt("setSelect")}}o.setSelect=jl;function ok(m){if(b[m].show)R&&nd(me[m],Qn);else if(R&&pr(me[m],Qn),C){let k=Ns?Er[0]:Er[m];k!=null&&uo(k,-10,-10,ke,ie)}}function Jo(m,x,k){Pc(m,{min:x,max:k})}function ao(m,x,k,v){x.focus!=null&&lk(m),x.show!=null&&b.forEach((B,U)=>{U>0&&(m==U||m==null)&&(B.show=x.show,ok(U),n==2?(Jo(B.facets[0].scale,null,null),Jo(B.facets[1].scale,null,null)):Jo(B.scale,null,null),Ws())}),k!==!1&&Bt("setSeries",m,x),v&&li("setSeries",o,m,x)}o.setSeries=ao;function nk(m,x){ht(T[m],x)}function sk(m,x){m.fill=Ce(m.fill||null),m.dir=Ue(m.dir,-1),x=x??T.length,T.splice(x,0,m)}function ak(m){m==null?T.length=0:T.splice(m,1)}o.addBand=sk,o.setBand=nk,o.delBand=ak;function ik(m,x){b[m].alpha=x,C&&Er[m]!=null&&(Er[m].style.opacity=x),R&&me[m]&&(me[m].style.opacity=x)}let Po,Qo,Wn,Ys={focus:!0};function lk(m){if(m!=Wn){let x=m==null,k=so.alpha!=1;b.forEach((v,B)=>{if(n==1||B>0){let U=x||B==0||B==m;v._focus=x?null:U,k&&ik(B,U?1:so.alpha)}}),Wn=m,k&&Ws()}}R&&Ds&&zt(n0,D,m=>{G._lock||(jn(m),Wn!=null&&ao(null,Ys,!0,mt.setSeries))});function io(m,x,k){let v=_[x];k&&(m=m/Ne-(v.ori==1?bt:Je));let B=ke;v.ori==1&&(B=ie,m=B-m),v.dir==-1&&(m=B-m);let U=v._min,V=v._max,K=m/B,J=U+(V-U)*K,ne=v.distr;return ne==3?ra(10,J):ne==4?Jk(J,v.asinh):ne==100?v.bwd(J):J}function fk(m,x){let k=io(m,E,x);return Yr(k,e[0],Et,Ct)}o.valToIdx=m=>Yr(m,e[0]),o.posToIdx=fk,o.posToVal=io,o.valToPos=(m,x,k)=>_[x].ori==0?s(m,_[x],k?tr:ke,k?fr:0):a(m,_[x],k?Wr:ie,k?Ar:0),o.setCursor=(m,x,k)=>{Qe=m.left,nt=m.top,Vn(null,x,k)};function ph(m,x){rt(Xs,Qs,et.left=m),rt(Xs,pi,et.width=x)}function mh(m,x){rt(Xs,"top",et.top=m),rt(Xs,mi,et.height=x)}let si=L.ori==0?ph:mh,ai=L.ori==1?ph:mh;function uk(){if(R&&re.live)for(let m=n==2?1:0;m<b.length;m++){if(m==0&&vr)continue;let x=re.values[m],k=0;for(let v in x)xe[m][k++].firstChild.nodeValue=x[v]}}function Rc(m,x){if(m!=null&&(m.idxs?m.idxs.forEach((k,v)=>{se[v]=k}):r_(m.idx)||se.fill(m.idx),re.idx=se[0]),R&&re.live){for(let k=0;k<b.length;k++)(k>0||n==1&&!vr)&&ck(k,se[k]);uk()}Tr=!1,x!==!1&&Bt("setLegend")}o.setLegend=Rc;function ck(m,x){let k=b[m],v=m==0&&$==2?Vr:e[m],B;vr?B=k.values(o,m,x)??Xo:(B=k.value(o,x==null?null:v[x],m,x),B=B==null?Xo:{_:B}),re.values[m]=B}function Vn(m,x,k){ch=Qe,dh=nt,[Qe,nt]=G.move(o,Qe,nt),G.left=Qe,G.top=nt,C&&(Vs&&uo(Vs,kt(Qe),0,ke,ie),Gs&&uo(Gs,0,kt(nt),ke,ie));let v,B=Et>Ct;Po=Xe,Qo=null;let U=L.ori==0?ke:ie,V=L.ori==1?ke:ie;if(Qe<0||Ft==0||B){v=G.idx=null;for(let K=0;K<b.length;K++){let J=Er[K];J!=null&&uo(J,-10,-10,ke,ie)}Ds&&ao(null,Ys,!0,m==null&&mt.setSeries),re.live&&(se.fill(v),Tr=!0)}else{let K,J,ne;n==1&&(K=L.ori==0?Qe:nt,J=io(K,E),v=G.idx=Yr(J,e[0],Et,Ct),ne=F(e[0][v],L,U,0));let ae=-10,fe=-10,be=0,Fe=0,Me=!0,Te="",ge="";for(let de=n==2?1:0;de<b.length;de++){let tt=b[de],ft=se[de],Rt=ft==null?null:n==1?e[de][ft]:e[de][1][ft],ze=G.dataIdx(o,de,v,J),ut=ze==null?null:n==1?e[de][ze]:e[de][1][ze];if(Tr=Tr||ut!=Rt||ze!=ft,se[de]=ze,de>0&&tt.show){let ur=ze==null?-10:ze==v?ne:F(n==1?e[0][ze]:e[de][0][ze],L,U,0),Kt=ut==null?-10:H(ut,n==1?_[tt.scale]:_[tt.facets[1].scale],V,0);if(Ds&&ut!=null){let Cr=L.ori==1?Qe:nt,Gr=_t(so.dist(o,de,ze,Kt,Cr));if(Gr<Po){let lo=so.bias;if(lo!=0){let cr=io(Cr,tt.scale),Pr=ut>=0?1:-1,zr=cr>=0?1:-1;zr==Pr&&(zr==1?lo==1?ut>=cr:ut<=cr:lo==1?ut<=cr:ut>=cr)&&(Po=Gr,Qo=de)}else Po=Gr,Qo=de}}if(Tr||Ns){let Cr,Gr;L.ori==0?(Cr=ur,Gr=Kt):(Cr=Kt,Gr=ur);let lo,cr,Pr,zr,fo,Xt,dr=!0,Gn=qt.bbox;if(Gn!=null){dr=!1;let Yt=Gn(o,de);Pr=Yt.left,zr=Yt.top,lo=Yt.width,cr=Yt.height}else Pr=Cr,zr=Gr,lo=cr=qt.size(o,de);if(Xt=qt.fill(o,de),fo=qt.stroke(o,de),Ns)de==Qo&&Po<=so.prox&&(ae=Pr,fe=zr,be=lo,Fe=cr,Me=dr,Te=Xt,ge=fo);else{let Yt=Er[de];Yt!=null&&(Hs[de]=Pr,qs[de]=zr,c0(Yt,lo,cr,dr),f0(Yt,Xt,fo),uo(Yt,Rr(Pr),Rr(zr),ke,ie))}}}}if(Ns){let de=so.prox,tt=Wn==null?Po<=de:Po>de||Qo!=Wn;if(Tr||tt){let ft=Er[0];ft!=null&&(Hs[0]=ae,qs[0]=fe,c0(ft,be,Fe,Me),f0(ft,Te,ge),uo(ft,Rr(ae),Rr(fe),ke,ie))}}}if(et.show&&Zo)if(m!=null){let[K,J]=mt.scales,[ne,ae]=mt.match,[fe,be]=m.cursor.sync.scales,Fe=m.cursor.drag;if(Pt=Fe._x,Ot=Fe._y,Pt||Ot){let{left:Me,top:Te,width:ge,height:de}=m.select,tt=m.scales[fe].ori,ft=m.posToVal,Rt,ze,ut,ur,Kt,Cr=K!=null&&ne(K,fe),Gr=J!=null&&ae(J,be);Cr&&Pt?(tt==0?(Rt=Me,ze=ge):(Rt=Te,ze=de),ut=_[K],ur=F(ft(Rt,fe),ut,U,0),Kt=F(ft(Rt+ze,fe),ut,U,0),si(Zr(ur,Kt),_t(Kt-ur))):si(0,U),Gr&&Ot?(tt==1?(Rt=Me,ze=ge):(Rt=Te,ze=de),ut=_[J],ur=H(ft(Rt,be),ut,V,0),Kt=H(ft(Rt+ze,be),ut,V,0),ai(Zr(ur,Kt),_t(Kt-ur))):ai(0,V)}else Uc()}else{let K=_t(ch-fh),J=_t(dh-uh);if(L.ori==1){let be=K;K=J,J=be}Pt=Dt.x&&K>=Dt.dist,Ot=Dt.y&&J>=Dt.dist;let ne=Dt.uni;ne!=null?Pt&&Ot&&(Pt=K>=ne,Ot=J>=ne,!Pt&&!Ot&&(J>K?Ot=!0:Pt=!0)):Dt.x&&Dt.y&&(Pt||Ot)&&(Pt=Ot=!0);let ae,fe;Pt&&(L.ori==0?(ae=zs,fe=Qe):(ae=Ks,fe=nt),si(Zr(ae,fe),_t(fe-ae)),Ot||ai(0,V)),Ot&&(L.ori==1?(ae=zs,fe=Qe):(ae=Ks,fe=nt),ai(Zr(ae,fe),_t(fe-ae)),Pt||si(0,U)),!Pt&&!Ot&&(si(0,0),ai(0,0))}if(Dt._x=Pt,Dt._y=Ot,m==null){if(k){if(Ah!=null){let[K,J]=mt.scales;mt.values[0]=K!=null?io(L.ori==0?Qe:nt,K):null,mt.values[1]=J!=null?io(L.ori==1?Qe:nt,J):null}li(Yc,o,Qe,nt,ke,ie,v)}if(Ds){let K=k&&mt.setSeries,J=so.prox;Wn==null?Po<=J&&ao(Qo,Ys,!0,K):Po>J?ao(null,Ys,!0,K):Qo!=Wn&&ao(Qo,Ys,!0,K)}}Tr&&(re.idx=v,Rc()),x!==!1&&Bt("setCursor")}let en=null;Object.defineProperty(o,"rect",{get(){return en==null&&ii(!1),en}});function ii(m=!1){m?en=null:(en=g.getBoundingClientRect(),Bt("syncRect",en))}function hh(m,x,k,v,B,U,V){G._lock||Zo&&m!=null&&m.movementX==0&&m.movementY==0||(Mc(m,x,k,v,B,U,V,!1,m!=null),m!=null?Vn(null,!0,!0):Vn(x,!0,!1))}function Mc(m,x,k,v,B,U,V,K,J){if(en==null&&ii(!1),jn(m),m!=null)k=m.clientX-en.left,v=m.clientY-en.top;else{if(k<0||v<0){Qe=-10,nt=-10;return}let[ne,ae]=mt.scales,fe=x.cursor.sync,[be,Fe]=fe.values,[Me,Te]=fe.scales,[ge,de]=mt.match,tt=x.axes[0].side%2==1,ft=L.ori==0?ke:ie,Rt=L.ori==1?ke:ie,ze=tt?U:B,ut=tt?B:U,ur=tt?v:k,Kt=tt?k:v;if(Me!=null?k=ge(ne,Me)?i(be,_[ne],ft,0):-10:k=ft*(ur/ze),Te!=null?v=de(ae,Te)?i(Fe,_[ae],Rt,0):-10:v=Rt*(Kt/ut),L.ori==1){let Cr=k;k=v,v=Cr}}J&&(x==null||x.cursor.event.type==Yc)&&((k<=1||k>=ke-1)&&(k=Zn(k,ke)),(v<=1||v>=ie-1)&&(v=Zn(v,ie))),K?(fh=k,uh=v,[zs,Ks]=G.move(o,k,v)):(Qe=k,nt=v)}let Lc={width:0,height:0,left:0,top:0};function Uc(){jl(Lc,!1)}let gh,xh,yh,bh;function wh(m,x,k,v,B,U,V){Zo=!0,Pt=Ot=Dt._x=Dt._y=!1,Mc(m,x,k,v,B,U,V,!0,!1),m!=null&&(zt(Zc,rd,kh,!1),li(r0,o,zs,Ks,ke,ie,null));let{left:K,top:J,width:ne,height:ae}=et;gh=K,xh=J,yh=ne,bh=ae}function kh(m,x,k,v,B,U,V){Zo=Dt._x=Dt._y=!1,Mc(m,x,k,v,B,U,V,!1,!0);let{left:K,top:J,width:ne,height:ae}=et,fe=ne>0||ae>0,be=gh!=K||xh!=J||yh!=ne||bh!=ae;if(fe&&be&&jl(et),Dt.setScale&&fe&&be){let Fe=K,Me=ne,Te=J,ge=ae;if(L.ori==1&&(Fe=J,Me=ae,Te=K,ge=ne),Pt&&Jo(E,io(Fe,E),io(Fe+Me,E)),Ot)for(let de in _){let tt=_[de];de!=E&&tt.from==null&&tt.min!=Xe&&Jo(de,io(Te+ge,de),io(Te,de))}Uc()}else G.lock&&(G._lock=!G._lock,Vn(x,!0,m!=null));m!=null&&(Us(Zc,rd),li(Zc,o,Qe,nt,ke,ie,null))}function dk(m,x,k,v,B,U,V){if(G._lock)return;jn(m);let K=Zo;if(Zo){let J=!0,ne=!0,ae=10,fe,be;L.ori==0?(fe=Pt,be=Ot):(fe=Ot,be=Pt),fe&&be&&(J=Qe<=ae||Qe>=ke-ae,ne=nt<=ae||nt>=ie-ae),fe&&J&&(Qe=Qe<zs?0:ke),be&&ne&&(nt=nt<Ks?0:ie),Vn(null,!0,!0),Zo=!1}Qe=-10,nt=-10,se.fill(null),Vn(null,!0,!0),K&&(Zo=K)}function _h(m,x,k,v,B,U,V){G._lock||(jn(m),xc(),Uc(),m!=null&&li(s0,o,Qe,nt,ke,ie,null))}function Sh(){A.forEach(yS),gc(o.width,o.height,!0)}es(of,ta,Sh);let Zs={};Zs.mousedown=wh,Zs.mousemove=hh,Zs.mouseup=kh,Zs.dblclick=_h,Zs.setSeries=(m,x,k,v)=>{let B=mt.match[2];k=B(o,x,k),k!=-1&&ao(k,v,!0,!1)},C&&(zt(r0,g,wh),zt(Yc,g,hh),zt(o0,g,m=>{jn(m),ii(!1)}),zt(n0,g,dk),zt(s0,g,_h),ud.add(o),o.syncRect=ii);let $l=o.hooks=t.hooks||{};function Bt(m,x,k){Cc?ni.push([m,x,k]):m in $l&&$l[m].forEach(v=>{v.call(null,o,x,k)})}(t.plugins||[]).forEach(m=>{for(let x in m.hooks)$l[x]=($l[x]||[]).concat(m.hooks[x])});let vh=(m,x,k)=>k,mt=ht({key:null,setSeries:!1,filters:{pub:g0,sub:g0},scales:[E,b[1]?b[1].scale:null],match:[x0,x0,vh],values:[null,null]},G.sync);mt.match.length==2&&mt.match.push(vh),G.sync=mt;let Ah=mt.key,Ic=pg(Ah);function li(m,x,k,v,B,U,V){mt.filters.pub(m,x,k,v,B,U,V)&&Ic.pub(m,x,k,v,B,U,V)}Ic.sub(o);function pk(m,x,k,v,B,U,V){mt.filters.sub(m,x,k,v,B,U,V)&&Zs[m](null,x,k,v,B,U,V)}o.pub=pk;function mk(){Ic.unsub(o),ud.delete(o),Fn.clear(),sd(of,ta,Sh),f.remove(),D?.remove(),Bt("destroy")}o.destroy=mk;function Fc(){Bt("init",t,e),th(e||t.data,!1),z[E]?Pc(E,z[E]):xc(),Il=et.show&&(et.width>0||et.height>0),qn=Tr=!0,gc(t.width,t.height)}return b.forEach(Qm),A.forEach(G2),r?r instanceof HTMLElement?(r.appendChild(f),Fc()):r(o,Fc):Fc(),o}jt.assign=ht;jt.fmtNum=xd;jt.rangeNum=nf;jt.rangeLog=lf;jt.rangeAsinh=hd;jt.orient=rs;jt.pxRatio=Ne;jt.join=f_;jt.fmtDate=bd,jt.tzDate=w_;jt.sync=pg;{jt.addGap=rS,jt.clipGaps=cf;let t=jt.paths={points:bg};t.linear=kg,t.stepped=sS,t.bars=aS,t.spline=lS}var bS=Symbol.for("pv"),wS=0;function h(t,e,r,o,n,s){e||(e={});var a,i,l=e;if("ref"in l&&typeof t!="function")for(i in l={},e)i=="ref"?a=e[i]:l[i]=e[i];var f={type:t,props:l,key:r,ref:a,__k:null,__:null,__b:0,__e:null,__c:null,constructor:bS,__v:--wS,__i:-1,__u:0};return(n||s)&&(f.__source=n,f.__self=s),De.vnode&&De.vnode(f),f}var s6=new Intl.DateTimeFormat("en-GB",{timeStyle:"medium"}),a6=new Intl.DateTimeFormat("en-GB",{timeStyle:"long"}),i6=Array.from({length:12},(t,e)=>[1,2,5].map(r=>r*10**e)).flat();var Td=[["path",{d:"M20 6 9 17l-5-5"}]];var bi=[["circle",{cx:"12",cy:"12",r:"10"}],["line",{x1:"12",x2:"12",y1:"8",y2:"12"}],["line",{x1:"12",x2:"12.01",y1:"16",y2:"16"}]];var Ed=[["rect",{width:"14",height:"14",x:"8",y:"8",rx:"2",ry:"2"}],["path",{d:"M4 16c-1.1 0-2-.9-2-2V4c0-1.1.9-2 2-2h10c1.1 0 2 .9 2 2"}]];var Cd=[["polyline",{points:"22 12 16 12 14 15 10 15 8 12 2 12"}],["path",{d:"M5.45 5.11 2 12v6a2 2 0 0 0 2 2h16a2 2 0 0 0 2-2v-6l-3.45-6.89A2 2 0 0 0 16.76 4H7.24a2 2 0 0 0-1.79 1.11"}]];var hf=[["circle",{cx:"12",cy:"12",r:"10"}],["path",{d:"M12 16v-4"}],["path",{d:"M12 8h.01"}]];var Pd=[["rect",{width:"20",height:"8",x:"2",y:"2",rx:"2",ry:"2"}],["rect",{width:"20",height:"8",x:"2",y:"14",rx:"2",ry:"2"}],["line",{x1:"6",x2:"6.01",y1:"6",y2:"6"}],["line",{x1:"6",x2:"6.01",y1:"18",y2:"18"}]];var Od=[["path",{d:"M20 13c0 5-3.5 7.5-7.66 8.95a1 1 0 0 1-.67-.01C7.5 20.5 4 18 4 13V6a1 1 0 0 1 1-1c2 0 4.5-1.2 6.24-2.72a1.17 1.17 0 0 1 1.52 0C14.51 3.81 17 5 19 5a1 1 0 0 1 1 1z"}],["path",{d:"m9 12 2 2 4-4"}]];var wi=[["path",{d:"M20 13c0 5-3.5 7.5-7.66 8.95a1 1 0 0 1-.67-.01C7.5 20.5 4 18 4 13V6a1 1 0 0 1 1-1c2 0 4.5-1.2 6.24-2.72a1.17 1.17 0 0 1 1.52 0C14.51 3.81 17 5 19 5a1 1 0 0 1 1 1z"}],["path",{d:"M9 9.5a3 2.5 0 0 1 6 0c0 2-2 2-3 3.5"}],["path",{d:"M12 17h.01"}]];var ki=[["path",{d:"m21.73 18-8-14a2 2 0 0 0-3.48 0l-8 14A2 2 0 0 0 4 21h16a2 2 0 0 0 1.73-3"}],["path",{d:"M12 9v4"}],["path",{d:"M12 17h.01"}]];var Bd=[["path",{d:"M18 6 6 18"}],["path",{d:"m6 6 12 12"}]];function Jt(t){return t instanceof Uint8Array||ArrayBuffer.isView(t)&&t.constructor.name==="Uint8Array"&&"BYTES_PER_ELEMENT"in t&&t.BYTES_PER_ELEMENT===1}var fa=t=>t?`"${t}" `:"",Rd=(t,e)=>Object.prototype.hasOwnProperty.call(t,e);function st(t,e=""){if(typeof t!="number")throw new TypeError(fa(e)+"expected number, got "+typeof t);if(!Number.isSafeInteger(t)||t<0)throw new RangeError(fa(e)+"expected integer >= 0, got "+t);return t}function nn(t,e="outputLen"){if(st(t,e),t>=2**29)throw new RangeError(fa(e)+"expected fewer than 2^29 bytes");return t}function Eg(t,e=""){if(typeof t!="boolean")throw new TypeError(fa(e)+"expected boolean, got type="+typeof t);return t}function ot(t,e,r=""){if(Jt(t)&&(e===void 0||t.length===e))return t;e!==void 0&&st(e,"length");let o=Jt(t),n=e!==void 0?` of length ${e}`:"",s=o?`length=${t.length}`:`type=${typeof t}`,a=fa(r)+"expected Uint8Array"+n+", got "+s;throw o?new RangeError(a):new TypeError(a)}function _i(t){return Uint8Array.from(ot(t))}function Cg(t){if(typeof t!="function"||typeof t.create!="function")throw new TypeError("expected hash wrapped by utils.createHasher");if(Object.prototype.hasOwnProperty.call(t,"tupleMode")&&t.tupleMode)throw new TypeError("expected a byte-stream hash");if(st(t.outputLen),st(t.blockLen),t.outputLen<1||t.blockLen<1)throw new Error("hash blockLen / outputLen must be >= 1")}var kS=(t,e)=>{if(t===null||typeof t!="object"||Array.isArray(t)||Object.prototype.toString.call(t)!=="[object Object]")throw new TypeError(fa(e==="object"?"":e)+"expected object, got type="+typeof t)},Ag=(t,e)=>{if(kS(t,e),ArrayBuffer.isView(t))throw new TypeError(`"${e}" expected object, got ArrayBuffer view`);if(Rd(t,"__proto__"))throw new TypeError(`"${e}.__proto__" is not allowed`)};function $t(t,e=!0){if(e!==!0&&e!==!1)throw new TypeError('"checkFinished" expected boolean, got type='+typeof e);if(t.destroyed)throw new Error("hash was destroyed");if(e&&t.finished)throw new Error("digest() was already called")}function co(t,e){ot(t,void 0,"output");let r=e.outputLen;if(!(t.length>=r))throw new RangeError('"output" expected length >= '+r)}function Pg(t){return new Uint8Array(t.buffer,t.byteOffset,t.byteLength)}function Si(t){return new Uint32Array(t.buffer,t.byteOffset,Math.floor(t.byteLength/4))}function Og(t){return new Int32Array(t.buffer,t.byteOffset,Math.floor(t.byteLength/4))}function Be(...t){for(let e=0;e<t.length;e++)t[e].fill(0)}function po(t){return new DataView(t.buffer,t.byteOffset,t.byteLength)}var ua=new Uint8Array(new Uint32Array([287454020]).buffer)[0]===68;function Bg(t){return t<<24&4278190080|t<<8&16711680|t>>>8&65280|t>>>24&255}var Rg=ua?t=>t:t=>Bg(t)>>>0;function _S(t){for(let e=0;e<t.length;e++)t[e]=Bg(t[e]);return t}var sn=ua?t=>t:_S,Mg=typeof Uint8Array.from([]).toHex=="function"&&typeof Uint8Array.fromHex=="function",SS=Array.from({length:256},(t,e)=>e.toString(16).padStart(2,"0"));function le(t){if(ot(t),Mg)return t.toHex();let e=[],r="";for(let o of t)e.push(SS[o]),e.length===4096&&(r+=e.join(""),e.length=0);return r+e.join("")}function Tg(t){return t>=48&&t<=57?t-48:t>=65&&t<=70?t-55:t>=97&&t<=102?t-87:void 0}function Re(t){if(typeof t!="string")throw new TypeError("hex string expected, got "+typeof t);if(Mg)try{return Uint8Array.fromHex(t)}catch(n){throw n instanceof SyntaxError?new RangeError(n.message):n}let e=t.length,r=e/2;if(e%2)throw new RangeError("hex string expected, got unpadded hex of length "+e);let o=new Uint8Array(r);for(let n=0,s=0;n<r;n++,s+=2){let a=Tg(t.charCodeAt(s)),i=Tg(t.charCodeAt(s+1));if(a===void 0||i===void 0){let l=t[s]+t[s+1];throw new RangeError('hex string expected, got non-hex character "'+l+'" at index '+s)}o[n]=a*16+i}return o}function vS(t){let e=globalThis;if(typeof e.scheduler?.yield=="function"){let r=e.scheduler.yield();return t&&r.catch(t),r}return new Promise(r=>e.setTimeout(r,0))}async function Md(t,e,r,o){if(st(t,"iters"),st(e,"tick"),typeof r!="function")throw new TypeError("callback must be a function");let n=Date.now();for(let s=0;s<t;s++){r(s);let a=Date.now()-n;a>=0&&a<e||(await vS(o),n=Date.now())}}function We(t){if(typeof t!="string")throw new TypeError("string expected");let e=new TextEncoder().encode(t);try{return new Uint8Array(e)}finally{Be(e)}}function gf(t,e=""){return typeof t=="string"?We(t):ot(t,void 0,e)}function he(...t){let e=0;for(let o=0;o<t.length;o++){let n=t[o];ot(n),e+=n.length}let r=new Uint8Array(e);for(let o=0,n=0;o<t.length;o++){let s=t[o];r.set(s,n),n+=s.length}return r}function os(t,e,r="opts",o=[]){Ag(t,"defaults"),e!==void 0&&Ag(e,r);let n=Object.assign(Object.create(null),t,e);if(e===void 0)return n;let s=Object.getPrototypeOf(e);if((s===Object.prototype||s===null)&&Object.getOwnPropertyNames(e).length===Object.keys(e).length)return n;for(let a of o.concat(Object.keys(t)))if(Rd(e,a))Object.prototype.propertyIsEnumerable.call(e,a)||(n[a]=e[a]);else if(a in e){for(let i=s;i!==null;i=Object.getPrototypeOf(i))if(Rd(i,a)){if(i===Object.prototype)break;throw new TypeError(`"${a}" option must be an own property`)}}return n}function Ld(t,e){try{return nn(t.outputLen),t.update(e).digest()}catch(r){throw t.destroy(),r}}function xf(t){let e;try{return e=new Uint8Array(nn(t.outputLen)),t.digestInto(e),e}catch(r){throw e&&Be(e),t.destroy(),r}}function vi(t,e,r,o=!1){let n=Uint8Array.prototype,s=Object.getPrototypeOf,a=ArrayBuffer.isView,i=Object.prototype.hasOwnProperty,l=Object.getOwnPropertyDescriptor(s(n),Symbol.toStringTag).get;return Object.freeze(Object.assign((c,u)=>o&&u!==void 0||!a(c)||s(c)!==n||l.call(c)!=="Uint8Array"||i.call(c,"length")||i.call(c,"buffer")||i.call(c,"byteOffset")||i.call(c,"byteLength")||c.length>e?t(c,u):r(c,c.length),t))}function Lg(t,e,r){let o=e(void 0);return t.outputLen=o.outputLen,t.blockLen=o.blockLen,t.canXOF=o.canXOF,t.create=n=>e(n),r&&Object.assign(t,r),Object.freeze(t)}function ns(t,e){return Lg((o,n)=>{let s=t(n);try{return s.update(o).digest()}catch(a){throw s.destroy(),a}},t,e)}function Ug(t,e){return Lg((o,n)=>Ld(t(n),o),t,e)}function mo(t=32){st(t,"bytesLength");let e=typeof globalThis=="object"?globalThis.crypto:null;if(typeof e?.getRandomValues!="function")throw new Error("crypto.getRandomValues must be defined");if(t>65536)throw new RangeError(`"bytesLength" expected <= 65536, got ${t}`);return e.getRandomValues(new Uint8Array(t))}var Ig=t=>({oid:Uint8Array.from([6,9,96,134,72,1,101,3,4,2,t])});var Fg=new WeakSet,M=class t extends Error{constructor(r,o,n=!1,s={},a,i=!1){super(o);this.kind=r;this.retryable=n;this.stage=a;this.refused=i;this.details=s}kind;retryable;stage;refused;name="SmtError";final=!1;details;is(...r){return!this.refused&&r.includes(this.kind)}copy(r){let{kind:o,message:n,retryable:s,details:a,stage:i,refused:l,final:f}=this,c=new t(o,n,s,a,i,l);return Object.assign(c,{final:f},r)}static from(r){let{kind:o,retryable:n,details:s,stage:a}=r?.data??{};if(typeof o!="string"||typeof r.message!="string")return He("its error has no kind or no message");let i=u=>u.slice(0,2e3),l=Object.entries(s??{}).filter(u=>typeof u[1]=="string"),f=Object.fromEntries(l.slice(0,16).map(([u,p])=>[i(u),i(p)]));if(o==="refused")return new t(f.refusal??o,i(r.message),!1,f,void 0,!0);let c=new t(i(o),i(r.message),n===!0,f,typeof a=="string"?i(a):void 0);return Fg.add(c),c}},ca=t=>t.refused||Fg.has(t),He=t=>new M("bad_reply",`the endpoint's reply is invalid: ${t}`,!0),Mo=(t,e,r={})=>new M("outcome_unknown",`${t}: ${e.message}`,!0,{...r,cause:e.details.cause??e.kind}),ss=t=>t instanceof M?t:new M("signer_failed",`the signer has failed: ${t}`);function ho(t,e){try{t?.(e)}catch(r){queueMicrotask(()=>{throw r})}}var yf=t=>t/2**32|0,bf=t=>t>>>0;function wf(t,e,r,o){let n=yf(r),s=bf(r);t.setUint32(e,o?s:n,o),t.setUint32(e+4,o?n:s,o)}var Ai=class{blockLen;outputLen;canXOF=!1;padOffset;isLE;buffer;view;finished=!1;length=0;pos=0;destroyed=!1;constructor(e,r,o,n){st(e,"blockLen"),st(r,"outputLen"),st(o,"padOffset"),Eg(n,"isLE"),this.blockLen=e,this.outputLen=r,this.padOffset=o,this.isLE=n,this.buffer=new Uint8Array(e),this.view=po(this.buffer)}update(e){$t(this),ot(e);let{view:r,buffer:o,blockLen:n}=this,s=e.length,a=!1;for(let i=0;i<s;){let l=Math.min(n-this.pos,s-i);if(l===n){if(s-i<2*n&&e.byteLength-i>=n){o.set(s===n?e:e.subarray(i,i+n)),this.process(r,0),o.fill(0),i+=n,a=!0;continue}let f=po(e);for(;n<=s-i;i+=n)this.process(f,i);a=!0;continue}o.set(i===0&&l===s?e:e.subarray(i,i+l),this.pos),this.pos+=l,i+=l,this.pos===n&&(this.process(r,0),this.pos=0,a=!0)}return this.length+=e.length,a&&this.roundClean(),this}digestInto(e){$t(this),co(e,this),this.finished=!0;let{buffer:r,view:o,blockLen:n,isLE:s}=this,{pos:a}=this;r[a++]=128,r.fill(0,a),this.padOffset>n-a&&(this.process(o,0),r.fill(0)),wf(o,n-8,this.length*8,s),this.process(o,0),this.roundClean();let i=this.outputLen,l=i/4,f=this.get();if(i%4||l>f.length)throw new Error("invalid outputLen");for(let c=0,u=0;c<l;c++,u+=4){let p=f[c];s?(e[u]=p,e[u+1]=p>>>8,e[u+2]=p>>>16,e[u+3]=p>>>24):(e[u]=p>>>24,e[u+1]=p>>>16,e[u+2]=p>>>8,e[u+3]=p)}}digest(){let{buffer:e,outputLen:r}=this;this.digestInto(e);let o=e.slice(0,r);return this.destroy(),o}_cloneIntoMeta(e){let{buffer:r,length:o,finished:n,destroyed:s,pos:a}=this;return e.destroyed=s,e.finished=n,e.length=o,e.pos=a,a&&e.buffer.set(r),e}clone(){return this._cloneInto()}};function Ud(t,e,r){let o=0;for(let n=2,s=0;s<t.length;n++){let a=2;for(;n%a;)a++;if(a===n){let i=e(n)%1*4294967296|0;t[s++]=i,o=(o<<5)-o+i|0}}if(o!==r)throw new Error("invalid SHA2 constants");return t}var Ti=Ud(new Uint32Array(8),Math.sqrt,-1516613119);var Ei=Uint32Array.from([1779033703,4089235720,3144134277,2227873595,1013904242,4271175723,2773480762,1595750129,1359893119,2917565137,2600822924,725511199,528734635,4215389547,1541459225,327033209]);var Dg=Ud(new Int32Array(64),Math.cbrt,-366505483),Id=new Int32Array(new ArrayBuffer(64));function CS(t,e,r){t[e]=r>>>24,t[e+1]=r>>>16,t[e+2]=r>>>8,t[e+3]=r}function PS(t,e){let r=t[0],o=t[1],n=t[2],s=t[3],a=t[4],i=t[5],l=t[6],f=t[7],c=0,u=0;for(let p=0;p<64;p+=2){let d=p&15,g=e[d];if(p>=16){let S=e[d+1&15],b=e[d+14&15];g=(g+((S>>>7|S<<25)^(S>>>18|S<<14)^S>>>3)|0)+(e[d+9&15]+((b>>>17|b<<15)^(b>>>19|b<<13)^b>>>10)|0)|0,e[d]=g}c=((f+Dg[p]|0)+g|0)+(l^a&(i^l))|0,c=c+((a>>>6|a<<26)^(a>>>11|a<<21)^(a>>>25|a<<7))|0,u=((r>>>2|r<<30)^(r>>>13|r<<19)^(r>>>22|r<<10))+(r&o^n&(r^o))|0,f=l,l=i,i=a,a=s+c|0,s=n,n=o,o=r,r=c+u|0;let w=p+1&15,y=e[w];if(p>=16){let S=e[w+1&15],b=e[w+14&15];y=(y+((S>>>7|S<<25)^(S>>>18|S<<14)^S>>>3)|0)+(e[w+9&15]+((b>>>17|b<<15)^(b>>>19|b<<13)^b>>>10)|0)|0,e[w]=y}c=((f+Dg[p+1]|0)+y|0)+(l^a&(i^l))|0,c=c+((a>>>6|a<<26)^(a>>>11|a<<21)^(a>>>25|a<<7))|0,u=((r>>>2|r<<30)^(r>>>13|r<<19)^(r>>>22|r<<10))+(r&o^n&(r^o))|0,f=l,l=i,i=a,a=s+c|0,s=n,n=o,o=r,r=c+u|0}t[0]=r+t[0]|0,t[1]=o+t[1]|0,t[2]=n+t[2]|0,t[3]=s+t[3]|0,t[4]=a+t[4]|0,t[5]=i+t[5]|0,t[6]=l+t[6]|0,t[7]=f+t[7]|0}var Dd=class extends Ai{S;constructor(e,r){super(64,e,8,!1);let o=new Int32Array(8);o.set(r),this.S=o}get(){return this.S}_cloneInto(e){return(e||=new this.constructor).S.set(this.S),this._cloneIntoMeta(e)}process(e,r){for(let o=0;o<16;o++,r+=4)Id[o]=e.getInt32(r,!1);PS(this.S,Id)}roundClean(){for(let e=0;e<16;e++)Id[e]=0}destroy(){this.destroyed=!0,this.buffer.fill(0);for(let e=0;e<8;e++)this.S[e]=0}},Sf=class extends Dd{constructor(){super(32,Ti)}};var Ng=(()=>{let t=new Uint32Array(160),e=BigInt,r=e(2),o=e(3),n=e(2**32);for(let s=2,a=0;a<160;s++){let i=2;for(;s%i;)i++;if(i<s)continue;let l=e(s)<<e(192),f=e(Math.ceil(Math.cbrt(s)*2**40))<<e(24),c;do c=f,f=(r*c+l/(c*c))/o;while(f<c);t[a++]=Number(c/n),t[a++]=Number(c%n)}return t})(),kf=new Uint32Array(16),_f=new Uint32Array(16),OS=new Int32Array(16),Fd=!1;function qg(t,e,r){let o=t[0]|0,n=t[1]|0,s=t[2]|0,a=t[3]|0,i=t[4]|0,l=t[5]|0,f=t[6]|0,c=t[7]|0,u=t[8]|0,p=t[9]|0,d=t[10]|0,g=t[11]|0,w=t[12]|0,y=t[13]|0,S=t[14]|0,b=t[15]|0;for(let _=0;_<80;_++){let T=_&15;if(_>=16){let j=e[T+1&15],N=r[T+1&15],Q=e[T+14&15],Z=r[T+14&15],te=j>>>1^N<<31^j>>>8^N<<24^j>>>7,se=j<<31^N>>>1^j<<24^N>>>8^j<<25^N>>>7,re=Q>>>19^Z<<13^Q<<3^Z>>>29^Q>>>6,G=Q<<13^Z>>>19^Q>>>29^Z<<3^Q<<26^Z>>>6,R=r[T+9&15]+r[T]+(se>>>0)+(G>>>0);e[T]=e[T+9&15]+e[T]+te+re+(R/2**32|0),r[T]=R}let E=u>>>14^p<<18^u>>>18^p<<14^u<<23^p>>>9,O=u<<18^p>>>14^u<<14^p>>>18^u>>>9^p<<23,P=(b>>>0)+Ng[2*_+1]+r[T]+((y^p&(g^y))>>>0)+(O>>>0),W=S+Ng[2*_]+e[T]+(w^u&(d^w))+E,q=o>>>28^n<<4^o<<30^n>>>2^o<<25^n>>>7,L=o<<4^n>>>28^o>>>2^n<<30^o>>>7^n<<25,$=o&s^i&(o^s),F=n&a^l&(n^a);S=w,b=y,w=d,y=g,d=u,g=p;let H=(c>>>0)+P;u=f+W+(H/2**32|0)|0,p=H|0,f=i,c=l,i=s,l=a,s=o,a=n;let z=P+(L>>>0)+(F>>>0);o=W+q+$+(z/2**32|0)|0,n=z|0}let A=(t[1]>>>0)+(n>>>0);t[0]+=o+(A/2**32|0),t[1]=A,A=(t[3]>>>0)+(a>>>0),t[2]+=s+(A/2**32|0),t[3]=A,A=(t[5]>>>0)+(l>>>0),t[4]+=i+(A/2**32|0),t[5]=A,A=(t[7]>>>0)+(c>>>0),t[6]+=f+(A/2**32|0),t[7]=A,A=(t[9]>>>0)+(p>>>0),t[8]+=u+(A/2**32|0),t[9]=A,A=(t[11]>>>0)+(g>>>0),t[10]+=d+(A/2**32|0),t[11]=A,A=(t[13]>>>0)+(y>>>0),t[12]+=w+(A/2**32|0),t[13]=A,A=(t[15]>>>0)+(b>>>0),t[14]+=S+(A/2**32|0),t[15]=A}function Hg(t,e,r){if(r+4<=e)return t[r]<<24|t[r+1]<<16|t[r+2]<<8|t[r+3];let o=0;for(let n=0;n<4&&r+n<=e;n++)o|=(r+n<e?t[r+n]:128)<<24-8*n;return o}function BS(t,e,r,o,n,s,a){n.set(r);let i=e<112?128:256;for(let f=0;f<i;f+=128){for(let c=0;c<16;c++)s[c]=Hg(t,e,f+c*8),a[c]=Hg(t,e,f+c*8+4);f+128===i&&(a[15]=e*8),qg(n,s,a)}let l=new Uint8Array(o);for(let f=0;f<o;f+=4)CS(l,f,n[f>>>2]);return l}function RS(t,e,r,o){let n=!Fd,s=n?OS:new Int32Array(16),a=n?kf:new Uint32Array(16),i=n?_f:new Uint32Array(16);n&&(Fd=!0);try{return BS(t,e,r,o,s,a,i)}finally{Be(s,a,i),n&&(Fd=!1)}}function MS(t,e){let r=t.outputLen;return vi(t,239,(o,n)=>RS(o,n,e,r))}var Nd=class extends Ai{S;constructor(e,r){super(128,e,16,!1),this.S=new Int32Array(r)}get(){return this.S}_cloneInto(e){return(e||=new this.constructor).S.set(this.S),this._cloneIntoMeta(e)}process(e,r){for(let o=0;o<16;o++,r+=8)kf[o]=e.getUint32(r),_f[o]=e.getUint32(r+4);qg(this.S,kf,_f)}roundClean(){Be(kf,_f)}destroy(){this.destroyed=!0,Be(this.buffer,this.S)}},Hd=class extends Nd{constructor(){super(64,Ei)}};var da=MS(ns(()=>new Hd,Ig(3)),Ei);function as(t,e,r=()=>{}){if(!Array.isArray(t))throw new TypeError(`"${e}" expected array, got type=${typeof t}`);for(let o=0;o<t.length;o++)r(t[o],`${e}[${o}]`);return t}var Lt=(t,e,r)=>ot(t,e,r),go=st;function an(t,e="object"){if(t===null||typeof t!="object"||Array.isArray(t)||ArrayBuffer.isView(t)||Object.prototype.toString.call(t)!=="[object Object]")throw new TypeError(e==="object"?"expected valid options object":`"${e}" expected object, got type=${typeof t}`);return t}var jg=(t,e)=>Object.prototype.hasOwnProperty.call(t,e);function Ee(t,e){let r=t;if(jg(r,e))return t[e];if(e in r){for(let o=Object.getPrototypeOf(r);o!==null;o=Object.getPrototypeOf(o))if(jg(o,e)){if(o===Object.prototype)return;throw new TypeError(`param "${String(e)}" is invalid: expected own property`)}}}function is(t,e){if(typeof t!="function")throw new TypeError(`"${e}" is invalid: expected function, got ${typeof t}`);return t}var $g=le,jd=(...t)=>he(...t),Wg=t=>Re(t),Ci=Jt,$d=t=>mo(t),vf=BigInt(0),qd=BigInt(1),LS=t=>t?`"${t}" `:"";function Mr(t,e=""){if(typeof t!="boolean")throw new TypeError(LS(e)+"expected boolean, got type="+typeof t);return t}function US(t){if(typeof t=="bigint"){if(!ln(t))throw new RangeError("positive bigint expected, got "+t)}else go(t);return t}function Pi(t,e=""){if(typeof t!="number"){let r=e&&`"${e}" `;throw new TypeError(r+"expected number, got type="+typeof t)}if(!Number.isSafeInteger(t)){let r=e&&`"${e}" `;throw new RangeError(r+"expected safe integer, got "+t)}}function Vg(t){if(typeof t!="string")throw new TypeError("hex string expected, got "+typeof t);return t===""?vf:BigInt("0x"+t)}function St(t){return Vg(le(t))}function Lr(t){return Vg(le(fn(ot(t)).reverse()))}function Lo(t,e){if(st(e),e===0)throw new Error("zero output length is invalid");t=US(t);let r=e*2,o=t.toString(16);if(o.length>r)throw new RangeError("number is too large");return Re(o.padStart(r,"0"))}function Gg(t,e){return Lo(t,e).reverse()}function we(t,e){if(t=Lt(t),e=Lt(e),t.length!==e.length)return!1;let r=0;for(let o=0;o<t.length;o++)r|=t[o]^e[o];return r===0}function fn(t){return Uint8Array.from(Lt(t))}function ln(t){return typeof t=="bigint"&&vf<=t}function Wd(t,e,r){return ln(t)&&ln(e)&&ln(r)&&e<=t&&t<r}function Vd(t,e,r,o){if(!Wd(e,r,o))throw new RangeError("expected valid "+t+": "+r+" <= n < "+o+", got "+e)}function Oi(t){if(t<vf)throw new Error("expected non-negative bigint, got "+t);return t===vf?0:t.toString(2).length}function zg(t,e){if(typeof t!="bigint")throw new TypeError('"n" expected bigint, got type='+typeof t);return go(e,"pos"),t>>BigInt(e)&qd}var Kg=t=>(go(t,"n"),(qd<<BigInt(t))-qd);function gr(t,e={},r={},o="object"){an(t,o),an(e,"fields"),an(r,"optFields");function n(a,i,l){let f=o==="object"?`param "${String(a)}"`:`"${o}.${String(a)}"`,c;if(!l&&i==="function")c=t[a];else try{c=Ee(t,a)}catch{throw new TypeError(`${f} is invalid: expected own property`)}if(l&&c===void 0)return;let u=typeof c;if(u!==i||c===null)throw new TypeError(`${f} is invalid: expected ${i}, got ${u}`)}let s=(a,i)=>Object.entries(a).forEach(([l,f])=>n(l,f,i));s(e,!1),s(r,!0)}var ct=BigInt(0),Ze=BigInt(1),ls=BigInt(2),Zg=BigInt(3),Tf=BigInt(4),Jg=BigInt(5),IS=BigInt(7),Qg=BigInt(8),FS=BigInt(9),ex=BigInt(15),tx=BigInt(16),rx=BigInt("0x10000000000000000");function gt(t,e){if(e<=ct)throw new Error("mod: expected positive modulus, got "+e);let r=t%e;return r>=ct?r:e+r}function DS(t,e,r){if(r<=Ze)throw new Error("pow: expected modulus > 1, got "+r);if(typeof e!="bigint")throw new TypeError("invalid exponent: expected bigint, got "+typeof e);if(e<ct)throw new Error("invalid exponent, negatives unsupported");if(e===ct)return Ze;if(e===Ze)return t;let o=t%r;if(o<ct&&(o+=r),e<rx){let i=Ze;for(;e>ct;)e&Ze&&(i=i*o%r),o=o*o%r,e>>=Ze;return i}let n=[];for(;e>ct;)n.push(Number(e&ex)),e>>=Tf;let s=new Array(16);s[0]=Ze,s[1]=o;for(let i=2;i<16;i++)s[i]=s[i-1]*o%r;let a=s[n[n.length-1]];for(let i=n.length-2;i>=0;i--){a=a*a%r,a=a*a%r,a=a*a%r,a=a*a%r;let l=n[i];l!==0&&(a=a*s[l]%r)}return a}function Jr(t,e,r){if(r<=Ze)throw new Error("pow2: expected modulus > 1, got "+r);if(e<ct)throw new Error("pow2: expected non-negative exponent, got "+e);let o=t;for(;e-- >ct;)o*=o,o%=r;return o}function Xg(t,e){if(t===ct)throw new Error("invert: expected non-zero number");if(e<=Ze)throw new Error("invert: expected modulus > 1, got "+e);let r=gt(t,e),o=e,n=ct,s=Ze;for(;r!==ct;){let i=o/r,l=o-r*i,f=n-s*i;o=r,r=l,n=s,s=f}if(o!==Ze)throw new Error("invert: does not exist");return gt(n,e)}function Gd(t,e,r){let o=t;if(!o.eql(o.sqr(e),r))throw new Error("Cannot find square root")}function zd(t,e){if((t&Ze)===ct)throw new Error(e+": expected odd modulus, got "+t)}function ox(t,e){let r=t,o=(r.ORDER+Ze)/Tf,n=r.pow(e,o);return Gd(r,n,e),n}function NS(t,e){let r=t,o=(r.ORDER-Jg)/Qg,n=r.mul(e,ls),s=r.pow(n,o),a=r.mul(e,s),i=r.mul(r.mul(a,ls),s),l=r.mul(a,r.sub(i,r.ONE));return Gd(r,l,e),l}function HS(t){let e=Ef(t),r=nx(t),o=r(e,e.neg(e.ONE)),n=r(e,o),s=r(e,e.neg(o)),a=(t+IS)/tx;return((i,l)=>{let f=i,c=f.pow(l,a),u=f.mul(c,o),p=f.mul(c,n),d=f.mul(c,s),g=f.eql(f.sqr(u),l),w=f.eql(f.sqr(p),l);c=f.cmov(c,u,g),u=f.cmov(d,p,w);let y=f.eql(f.sqr(u),l),S=f.cmov(c,u,y);return Gd(f,S,l),S})}function nx(t){if(t<Zg)throw new Error("sqrt is not defined for small field");zd(t,"tonelliShanks");let e=t-Ze,r=0;for(;e%ls===ct;)e/=ls,r++;let o=ls,n=Ef(t);for(;Bi(n,o)===1;)if(o++>1e3)throw new Error("Cannot find square root: probably non-prime P");if(r===1)return ox;let s=n.pow(o,e),a=(e+Ze)/ls;return function(l,f){let c=l;if(c.is0(f))return f;if(Bi(c,f)!==1)throw new Error("Cannot find square root");let u=r,p=c.mul(c.ONE,s),d=c.pow(f,e),g=c.pow(f,a);for(;!c.eql(d,c.ONE);){if(c.is0(d))throw new Error("Cannot find square root: probably non-prime P");let w=1,y=c.sqr(d);for(;!c.eql(y,c.ONE);)if(w++,y=c.sqr(y),w===u)throw new Error("Cannot find square root");let S=Ze<<BigInt(u-w-1),b=c.pow(p,S);u=w,p=c.sqr(b),d=c.mul(d,p),g=c.mul(g,b)}return g}}function qS(t){return zd(t,"Fp.sqrt"),t%Tf===Zg?ox:t%Qg===Jg?NS:t%tx===FS?HS(t):nx(t)}var sx=(t,e)=>(gt(t,e)&Ze)===Ze,jS=["create","isValid","is0","neg","inv","sqrt","sqr","eql","add","sub","mul","pow","div","addN","subN","mulN","sqrN"];function Uo(t){if(an(t,"field"),typeof t.ORDER!="bigint")throw new TypeError('param "ORDER" is invalid: expected bigint, got '+typeof t.ORDER);Pi(t.BYTES,"BYTES"),Pi(t.BITS,"BITS");for(let e of jS)is(t[e],"field."+e);if(t.BYTES<1||t.BITS<1)throw new Error("invalid field: expected BYTES/BITS > 0");if(t.ORDER<=Ze)throw new Error("invalid field: expected ORDER > 1, got "+t.ORDER);return t}function ax(t,e,r){Uo(t);let o=t;if(typeof r!="bigint")throw new TypeError("invalid exponent: expected bigint, got "+typeof r);if(r<ct)throw new Error("invalid exponent, negatives unsupported");if(r===ct)return o.ONE;if(r===Ze)return e;if(r<rx){let i=o.ONE,l=e;for(;r>ct;)r&Ze&&(i=o.mul(i,l)),l=o.sqr(l),r>>=Ze;return i}let n=[];for(;r>ct;)n.push(Number(r&ex)),r>>=Tf;let s=new Array(16);s[0]=o.ONE,s[1]=e;for(let i=2;i<16;i++)s[i]=o.mul(s[i-1],e);let a=s[n[n.length-1]];for(let i=n.length-2;i>=0;i--){a=o.sqr(o.sqr(o.sqr(o.sqr(a))));let l=n[i];l!==0&&(a=o.mul(a,s[l]))}return a}function pa(t,e,r=!1){Uo(t),as(e,"nums"),Mr(r,"passZero");let o=t,n=new Array(e.length).fill(r?o.ZERO:void 0),s=e.reduce((i,l,f)=>o.is0(l)?i:(n[f]=i,o.mul(i,l)),o.ONE),a=o.inv(s);return e.reduceRight((i,l,f)=>o.is0(l)?i:(n[f]=o.mul(i,n[f]),o.mul(i,l)),a),n}function Bi(t,e){Uo(t);let r=t;zd(r.ORDER,"FpLegendre");let o=(r.ORDER-Ze)/ls,n=r.pow(e,o),s=r.eql(n,r.ONE),a=r.eql(n,r.ZERO),i=r.eql(n,r.neg(r.ONE));if(!s&&!a&&!i)throw new Error("invalid Legendre symbol result");return s?1:a?0:-1}function $S(t,e){if(e!==void 0&&go(e),t<=ct)throw new Error("invalid n length: expected positive n, got "+t);if(e!==void 0&&e<1)throw new Error("invalid n length: expected positive bit length, got "+e);let r=Oi(t);if(e!==void 0&&e<r)throw new Error(`invalid n length: expected nBitLength (${e}) >= bitLen(n) (${r})`);let o=e!==void 0?e:r,n=Math.ceil(o/8);return{nBitLength:o,nByteLength:n}}var Yg=new WeakMap,Af=class{ORDER;BITS;BYTES;isLE;ZERO=ct;ONE=Ze;_lengths;_mod;constructor(e,r={}){if(e<=Ze)throw new Error("invalid field: expected ORDER > 1, got "+e);let o;this.isLE=!1,gr(r,{},{BITS:"number",sqrt:"function",isLE:"boolean",allowedLengths:"object",modFromBytes:"boolean"});let n=Ee(r,"BITS"),s=Ee(r,"sqrt"),a=Ee(r,"isLE"),i=Ee(r,"allowedLengths"),l=Ee(r,"modFromBytes");typeof n=="number"&&(o=n),typeof s=="function"&&Object.defineProperty(this,"sqrt",{value:s,enumerable:!0}),typeof a=="boolean"&&(this.isLE=a),i&&(this._lengths=Object.freeze(i.slice())),typeof l=="boolean"&&(this._mod=l);let{nBitLength:f,nByteLength:c}=$S(e,o);if(c>2048)throw new Error("invalid field: expected ORDER of <= 2048 bytes");this.ORDER=e,this.BITS=f,this.BYTES=c,Object.freeze(this)}create(e){return gt(e,this.ORDER)}isValid(e){if(typeof e!="bigint")throw new TypeError("invalid field element: expected bigint, got "+typeof e);return ct<=e&&e<this.ORDER}is0(e){return e===ct}isValidNot0(e){return!this.is0(e)&&this.isValid(e)}isOdd(e){return(e&Ze)===Ze}neg(e){return gt(-e,this.ORDER)}eql(e,r){return e===r}sqr(e){return gt(e*e,this.ORDER)}add(e,r){return gt(e+r,this.ORDER)}sub(e,r){return gt(e-r,this.ORDER)}mul(e,r){return gt(e*r,this.ORDER)}pow(e,r){return DS(e,r,this.ORDER)}div(e,r){return gt(e*Xg(r,this.ORDER),this.ORDER)}sqrN(e){return e*e}addN(e,r){return e+r}subN(e,r){return e-r}mulN(e,r){return e*r}inv(e){return Xg(e,this.ORDER)}sqrt(e){let r=Yg.get(this);return r||Yg.set(this,r=qS(this.ORDER)),r(this,e)}toBytes(e){return this.isLE?Gg(e,this.BYTES):Lo(e,this.BYTES)}fromBytes(e,r=!1){Lt(e),Mr(r,"skipValidation");let{_lengths:o,BYTES:n,isLE:s,ORDER:a,_mod:i}=this;if(o){if(e.length<1||!o.includes(e.length)||e.length>n)throw new Error("Field.fromBytes: expected "+o+" bytes, got "+e.length);let f=new Uint8Array(n);f.set(e,s?0:f.length-e.length),e=f}if(e.length!==n)throw new Error("Field.fromBytes: expected "+n+" bytes, got "+e.length);let l=s?Lr(e):St(e);if(i&&(l=gt(l,a)),!r&&!this.isValid(l))throw new Error("invalid field element: outside of range 0..ORDER");return l}invertBatch(e){return pa(this,e,!0)}cmov(e,r,o){return Mr(o,"condition"),o?r:e}};function Ef(t,e={}){return Object.freeze(Af.prototype),new Af(t,e)}var Yd=BigInt(0),Ri=BigInt(1),WS=BigInt(4),Kd=16,ix=128,VS=5,lx=2**31;function Mi(t){let e=t;if(typeof e!="function")throw new TypeError('"Point" expected constructor, got type='+typeof t);is(e.fromAffine,"Point.fromAffine"),is(e.fromBytes,"Point.fromBytes"),is(e.fromHex,"Point.fromHex"),an(e.BASE,"Point.BASE"),an(e.ZERO,"Point.ZERO"),Uo(e.Fp),Uo(e.Fn)}function ux(t,e){Mi(t),cx(e,t);let r=pa(t.Fp,e.map(o=>o.Z));return e.map((o,n)=>t.fromAffine(o.toAffine(r[n])))}function GS(t,e,r=1){if(go(t,"windowSize"),t<r||t>e)throw new RangeError("invalid window size, expected ["+r+".."+e+"], got W="+t)}function zS(t,e){let r=t*(4*e+128);if(r>lx)throw new RangeError("invalid window size: table would need ~"+Math.ceil(r/2**20)+" MiB, max "+lx/2**20+" MiB")}function KS(t,e){if(t!==void 0){is(t,"randomBytes");try{let r=t(e);if(!Ci(r)||r.length!==e)return}catch{return}return t}}function cx(t,e){as(t,"points"),t.forEach((r,o)=>{if(!(r instanceof e))throw new Error("invalid point at index "+o)})}function XS(t,e,r){if(!Array.isArray(t))throw new Error("array of scalars expected");t.forEach((o,n)=>{if(!(r===void 0?e.isValid(o):ln(o)&&o<r))throw new Error("invalid scalar at index "+n)})}var dx=new WeakMap;function Xd(t){return dx.get(t)||1}function YS(t,e){let r=t.double(),o=[t];for(let n=1;n<e;n++)o.push(o[n-1].add(r));return o}function ZS(t,e){let r=2**e,o=r/2,n=BigInt(r-1),s=[];for(;t>Yd;){let a=0;t&Ri&&(a=Number(t&n),a>=o&&(a-=r),t-=BigInt(a)),s.push(a),t>>=Ri}return s}function JS(t,e,r){let o=2**e,n=o/2,s=BigInt(o-1),a=BigInt(e),i=[];for(let l=0;l<r;l++){let f=Number(t&s);t>>=a,f>n&&(f-=o,t+=Ri),i.push(f)}if(t!==Yd)throw new Error("invalid wnaf");return i}function QS(t,e,r){let o=0;for(let s of r)o=Math.max(o,s.length);let n=t;for(let s=o-1;s>=0;s--){s!==o-1&&(n=n.double());for(let a=0;a<r.length;a++){let i=r[a][s];if(i){let l=e[a][Math.abs(i)-1>>1];n=n.add(i<0?l.negate():l)}}}return n}var Cf=class{Point;BASE;ZERO;randomBytes;wnafPrecomputes=new WeakMap;baseCanBeBlinded;bits;constructor(e,r){Mi(e),this.randomBytes=KS(r,Kd),this.Point=e,this.BASE=e.BASE,this.ZERO=e.ZERO,this.bits=e.Fn.BITS}buildWnafTable(e,r,o){let n=Math.ceil(o/r)+1,s=2**(r-1),a=[],i=e;for(let l=0;l<n;l++){let f=i;for(let c=0;c<s;c++)a.push(f),f=f.add(i);i=a[a.length-1].double()}return{W:r,bits:o,windows:n,comp:a}}wnafCachedCT(e,r){let{W:o,windows:n,comp:s}=e,a=2**(o-1),i=JS(r,o,n),l=this.ZERO,f=this.BASE;for(let c=0;c<n;c++){let u=i[c],p=c*a,d=Math.abs(u)-1,g=s[p];for(let y=1;y<a;y++)g=y===d?s[p+y]:g;let w=g.negate();u===0?f=f.add(s[p]):l=l.add(u<0?w:g)}return{p:l,f}}getWnafPrecomputes(e,r,o,n){let s=this.wnafPrecomputes.get(r),a=s?.find(i=>i.W===e&&i.bits===o);return a||(a=this.buildWnafTable(r,e,o),typeof n=="function"&&(a={...a,comp:n(a.comp)}),s||(s=[],this.wnafPrecomputes.set(r,s)),s.push(a)),a}assertPoint(e){if(!(e instanceof this.Point))throw new TypeError('"point" expected Point instance, got type='+typeof e)}validateMulInput(e,r){if(this.assertPoint(e),!Wd(r,Ri,this.Point.Fn.ORDER))throw new Error("invalid scalar")}runCT(e,r,o,n){let s=Xd(e);return s===1?this.fixedWindowCT(e,r,o):this.wnafCachedCT(this.getWnafPrecomputes(s,e,o,n),r)}mulCT(e,r,o){return this.validateMulInput(e,r),this.runCT(e,r,this.bits,o)}mulCTBlinded(e,r,o){if(this.validateMulInput(e,r),this.randomBytes===void 0)throw new Error("randomBytes is required for scalar blinding");let n=this.Point.Fn.BITS+ix,s=this.randomBytes(Kd);if(!Ci(s)||s.length!==Kd)throw new Error("randomBytes returned invalid byte array");s[0]=s[0]&63|128;let a=r+St(s)*this.Point.Fn.ORDER;return this.runCT(e,a,n,o)}fixedWindowCT(e,r,o){let n=VS,s=1<<n,a=Kg(n),i=new Array(s);i[0]=this.ZERO;for(let c=1;c<s;c++)i[c]=i[c-1].add(e);let l=Math.ceil(o/n),f=this.ZERO;for(let c=l-1;c>=0;c--){if(c!==l-1)for(let d=0;d<n;d++)f=f.double();let u=Number(r>>BigInt(c*n)&a),p=i[0];for(let d=1;d<s;d++)p=d===u?i[d]:p;f=f.add(p)}return{p:f,f}}shouldBlind(e,r){return this.randomBytes===void 0?!1:r===Ri?!0:e!==this.BASE?!1:(this.baseCanBeBlinded===void 0&&(this.baseCanBeBlinded=this.mulUnsafe(this.BASE,this.Point.Fn.ORDER).is0()),this.baseCanBeBlinded)}mulSecret(e,r,o,n){return this.shouldBlind(e,o)?this.mulCTBlinded(e,r,n):this.mulCT(e,r,n)}mulUnsafe(e,r,o){if(this.assertPoint(e),!ln(r))throw new Error("invalid scalar");let n=Xd(e);if(n===1||r>=this.Point.Fn.ORDER)return ev(this.Point,[e],[r],!0);let s=this.getWnafPrecomputes(n,e,this.bits,o);return this.wnafCachedCT(s,r).p}setWindowSize(e,r){this.assertPoint(e),GS(r,this.bits);let o=Math.ceil((this.bits+ix)/r)+1;zS(o*2**(r-1),this.Point.Fp.BYTES),dx.set(e,r),this.wnafPrecomputes.delete(e)}hasWindowSize(e){return Xd(e)!==1}};function ev(t,e,r,o=!1){if(Mi(t),cx(e,t),Mr(o,"allowOversized"),XS(r,t.Fn,o?t.Fn.ORDER**WS:void 0),e.length!==r.length)throw new Error("arrays of points and scalars must have equal length");let n=e.map(a=>YS(a,4)),s=r.map(a=>ZS(a,4));return QS(t.ZERO,n,s)}function fx(t,e,r){if(e){if(e.ORDER!==t)throw new Error("Field.ORDER must match order: Fp == p, Fn == n");return Uo(e),e}else return Ef(t,{isLE:r})}function px(t,e,r={},o){if(t!=="weierstrass"&&t!=="edwards")throw new Error('expected curve type "weierstrass" or "edwards"');if(o===void 0&&(o=t==="edwards"),!e||typeof e!="object")throw new Error(`expected valid ${t} CURVE object`);gr(r);let n=t==="weierstrass"?"b":"d",s={};for(let l of["p","n","h","Gx","Gy","a",n]){let f=Ee(e,l);f!==void 0&&(s[l]=f)}for(let l of["p","n","h"]){let f=s[l];if(!(ln(f)&&f!==Yd))throw new Error(`CURVE.${l} must be positive bigint`)}let a=fx(s.p,Ee(r,"Fp"),o),i=fx(s.n,Ee(r,"Fn"),o);for(let l of["Gx","Gy","a",n])if(!a.isValid(s[l]))throw new Error(`CURVE.${l} must be valid field element of CURVE.Fp`);return e=Object.freeze({...e,...s}),{CURVE:e,Fp:a,Fn:i}}function mx(t,e){return function(o){let n=t(o);return{secretKey:n,publicKey:e(n)}}}var Pf=BigInt(0),Li=BigInt(1),Of=BigInt(2),tv=BigInt(4),hx=BigInt(8);function rv(t,e,r,o){let n=t.sqr(r),s=t.sqr(o),a=t.add(t.mul(e.a,n),s),i=t.add(t.ONE,t.mul(e.d,t.mul(n,s)));return t.eql(a,i)}function Bf(t,e={}){gr(e,{},{FpFnLE:"boolean"},"extraOpts");let r=e,o=px("edwards",t,r,Ee(r,"FpFnLE")),{Fp:n,Fn:s}=o,a=o.CURVE,{h:i}=a;if(Bi(n,a.a)!==1)throw new Error("edwards: CURVE.a must be a square in Fp for complete addition formulas");if(Bi(n,a.d)!==-1)throw new Error("edwards: CURVE.d must be a non-square in Fp for complete addition formulas");gr(r,{},{uvRatio:"function",randomBytes:"function"});let l=Ee(r,"randomBytes")??$d,f=Ee(r,"uvRatio"),c=Of<<BigInt(n.BYTES*8)-Li;if(!n.isLE)throw new RangeError("edwards: Fp must be little-endian");if(n.ORDER>=c>>Li)throw new RangeError("edwards: Fp needs a spare top bit for the sign of x, use wider Fp");function u(A){if(!n.isOdd)throw new Error("Field does not have .isOdd()");return n.isOdd(A)}let p=f===void 0?(A,_)=>{try{return{isValid:!0,value:n.sqrt(n.div(A,_))}}catch{return{isValid:!1,value:Pf}}}:f;if(!rv(n,a,a.Gx,a.Gy))throw new Error("bad curve params: generator point");let d=n.eql(a.a,n.neg(n.ONE))?A=>n.neg(A):n.eql(a.a,n.ONE)?A=>A:A=>n.mul(a.a,A);function g(A,_,T=!1){let E=T?Li:Pf;return Vd("coordinate "+A,_,E,n.ORDER),_}function w(A){if(!(A instanceof y))throw new Error("EdwardsPoint expected")}class y{static BASE=new y(a.Gx,a.Gy,n.ONE,n.mul(a.Gx,a.Gy));static ZERO=new y(n.ZERO,n.ONE,n.ONE,n.ZERO);static Fp=n;static Fn=s;X;Y;Z;T;constructor(_,T,E,O){this.X=g("x",_),this.Y=g("y",T),this.Z=g("z",E,!0),this.T=g("t",O),Object.freeze(this)}static CURVE(){return a}static fromAffine(_){if(_ instanceof y)throw new Error("extended point not allowed");let{x:T,y:E}=_||{};return g("x",T),g("y",E),new y(T,E,n.ONE,n.mul(T,E))}static fromBytes(_,T=!1){let E=n.BYTES,{a:O,d:P}=a;_=fn(Lt(_,E,"point")),Mr(T,"zip215");let W=fn(_),q=_[E-1];W[E-1]=q&-129;let L=Lr(W),$=T?c:n.ORDER;Vd("point.y",L,Pf,$);let F=n.sqr(L),H=n.sub(F,n.ONE),z=n.sub(n.mulN(P,F),O),{isValid:j,value:N}=p(H,z);if(!j)throw new RangeError("bad point: invalid y coordinate");let Q=u(N),Z=(q&128)!==0;if(!T&&n.is0(N)&&Z)throw new RangeError("bad point: x=0 and x_0=1");return Z!==Q&&(N=n.neg(N)),y.fromAffine({x:N,y:T?n.create(L):L})}static fromHex(_,T=!1){return y.fromBytes(Wg(_),T)}get x(){return this.toAffine().x}get y(){return this.toAffine().y}precompute(_=6,T=!0){return Mr(T,"isLazy"),b.setWindowSize(this,_),T||this.multiply(Of),this}assertValidity(){let _=this,{a:T,d:E}=a;if(_.is0())throw new RangeError("bad point: ZERO");let{X:O,Y:P,Z:W,T:q}=_,L=n.sqr(O),$=n.sqr(P),F=n.sqr(W),H=n.sqr(F),z=n.mul(L,T),j=n.mul(n.add(z,$),F),N=n.add(H,n.mul(E,n.mul(L,$)));if(!n.eql(j,N))throw new RangeError("bad point: equation left != right (1)");let Q=n.mul(O,P),Z=n.mul(W,q);if(!n.eql(Q,Z))throw new RangeError("bad point: equation left != right (2)")}equals(_){w(_);let{X:T,Y:E,Z:O}=this,{X:P,Y:W,Z:q}=_,L=n.mul(T,q),$=n.mul(P,O),F=n.mul(E,q),H=n.mul(W,O);return n.eql(L,$)&&n.eql(F,H)}is0(){return this.equals(y.ZERO)}negate(){return new y(n.neg(this.X),this.Y,this.Z,n.neg(this.T))}double(){let{X:_,Y:T,Z:E}=this,O=n.sqr(_),P=n.sqr(T),W=n.mul(n.sqr(E),Of),q=d(O),L=n.addN(_,T),$=n.sub(n.subN(n.sqr(L),O),P),F=n.addN(q,P),H=n.subN(F,W),z=n.subN(q,P),j=n.mul($,H),N=n.mul(F,z),Q=n.mul($,z),Z=n.mul(H,F);return new y(j,N,Z,Q)}add(_){w(_);let{d:T}=a,{X:E,Y:O,Z:P,T:W}=this,{X:q,Y:L,Z:$,T:F}=_,H=n.mul(E,q),z=n.mul(O,L),j=n.mul(n.mulN(W,T),F),N=n.mul(P,$),Q=n.sub(n.subN(n.mulN(n.addN(E,O),n.addN(q,L)),H),z),Z=n.subN(N,j),te=n.addN(N,j),se=n.sub(z,d(H)),re=n.mul(Q,Z),G=n.mul(te,se),R=n.mul(Q,se),C=n.mul(Z,te);return new y(re,G,C,R)}subtract(_){return w(_),this.add(_.negate())}multiply(_){if(!s.isValidNot0(_))throw new RangeError("invalid scalar: expected 1 <= sc < curve.n");let{p:T,f:E}=b.mulSecret(this,_,i,S);return S([T,E])[0]}multiplyUnsafe(_){if(!s.isValid(_))throw new RangeError("invalid scalar: expected 0 <= sc < curve.n");return _===Pf?y.ZERO:this.is0()||_===Li?this:b.mulUnsafe(this,_,S)}isSmallOrder(){return this.clearCofactor().is0()}isTorsionFree(){return b.mulUnsafe(this,a.n).is0()}toAffine(_){let T=this,E=_;if(E!=null&&typeof E!="bigint")throw new TypeError('"invertedZ" expected bigint, got type='+typeof E);let{X:O,Y:P,Z:W}=T,q=T.is0();E==null&&(E=q?n.create(hx):n.inv(W));let L=n.mul(O,E),$=n.mul(P,E),F=n.mul(W,E);if(q)return{x:n.ZERO,y:n.ONE};if(!n.eql(F,n.ONE))throw new Error("invZ was invalid");return{x:L,y:$}}clearCofactor(){return i===Li?this:i===Of?this.double():i===tv?this.double().double():i===hx?this.double().double().double():this.multiplyUnsafe(i)}toBytes(){let{x:_,y:T}=this.toAffine(),E=n.toBytes(T);return E[E.length-1]|=u(_)?128:0,E}toHex(){return $g(this.toBytes())}toString(){return`<Point ${this.is0()?"ZERO":this.toHex()}>`}}let S=A=>ux(y,A),b=new Cf(y,l);return b.bits>=6&&y.BASE.precompute(6),Object.freeze(y.prototype),Object.freeze(y),y}function Rf(t,e,r={}){if(Mi(t),typeof e!="function")throw new Error('"hash" function param is required');let o=e,n=r;gr(n,{},{adjustScalarBytes:"function",randomBytes:"function",domain:"function",prehash:"function",zip215:"boolean",mapToCurve:"function",toMontgomery:"function",toMontgomerySecret:"function"});let s=Ee(n,"prehash"),{BASE:a,Fp:i,Fn:l}=t;if(!l.isLE)throw new RangeError("eddsa: Fn must be little-endian");let f=o.outputLen,c=2*i.BYTES;if(f!==void 0&&(Pi(f,"hash.outputLen"),f!==c))throw new Error(`hash.outputLen must be ${c}, got ${f}`);let u=Ee(n,"randomBytes")??$d,p=Ee(n,"toMontgomery"),d=Ee(n,"toMontgomerySecret"),g=Ee(n,"adjustScalarBytes"),w=g===void 0?j=>j:g,y=Ee(n,"domain"),S=y===void 0?(j,N,Q)=>{if(Mr(Q,"phflag"),N.length||Q)throw new Error("Contexts/pre-hash are not supported");return j}:y;function b(j){return l.create(Lr(j))}function A(j){let N=L.secretKey;Lt(j,L.secretKey,"secretKey");let Q=Lt(o(j),2*N,"hashedSecretKey"),Z=w(Q.slice(0,N)),te=Q.slice(N,2*N),se=b(Z);return{head:Z,prefix:te,scalar:se}}function _(j){let{head:N,prefix:Q,scalar:Z}=A(j),te=a.multiply(Z),se=te.toBytes();return{head:N,prefix:Q,scalar:Z,point:te,pointBytes:se}}function T(j){return _(j).pointBytes}function E(j=Uint8Array.of(),...N){let Q=jd(...N);return b(o(S(Q,Lt(j,void 0,"context"),!!s)))}function O(j,N,Q={}){gr(Q,{},{},"options"),j=fn(Lt(j,void 0,"message"));let Z=Ee(Q,"context");Z!==void 0&&(Z=fn(Lt(Z,void 0,"context"))),s&&(j=s(j));let{prefix:te,scalar:se,pointBytes:re}=_(N),G=E(Z,te,j),R=a.multiply(G).toBytes(),C=E(Z,R,re,j),Y=l.create(G+C*se);if(!l.isValid(Y))throw new Error("sign failed: invalid s");let D=jd(R,l.toBytes(Y));return Lt(D,L.signature,"result")}let P={zip215:Ee(n,"zip215")};function W(j,N,Q,Z=P){gr(Z);let te=Ee(Z,"context"),se=Ee(Z,"zip215"),re=se===void 0?!!P.zip215:se,G=L.signature;j=fn(Lt(j,G,"signature")),N=Lt(N,void 0,"message"),Q=fn(Lt(Q,L.publicKey,"publicKey")),re!==void 0&&Mr(re,"zip215"),S(Uint8Array.of(),te===void 0?Uint8Array.of():Lt(te,void 0,"context"),!!s),s&&(N=s(N));let R=G/2,C=j.subarray(0,R),Y=Lr(j.subarray(R,G)),D,ye,Oe;try{D=t.fromBytes(Q,re),ye=t.fromBytes(C,re),Oe=a.multiplyUnsafe(Y)}catch{return!1}if(!re&&D.isSmallOrder())return!1;let me=E(te,C,Q,N);return ye.add(D.multiplyUnsafe(me)).subtract(Oe).clearCofactor().is0()}let q=i.BYTES,L={secretKey:q,publicKey:q,signature:2*q,seed:q};function $(j){return j=j===void 0?u(L.seed):j,Lt(j,L.seed,"seed")}function F(j){return Ci(j)&&j.length===L.secretKey}function H(j,N){N!==void 0&&Mr(N,"zip215");try{return!!t.fromBytes(j,N===void 0?P.zip215:N)}catch{return!1}}let z={getExtendedPublicKey:_,randomSecretKey:$,isValidSecretKey:F,isValidPublicKey:H,toMontgomery(j){if(p===void 0)throw new Error("Montgomery conversion is not supported for this curve");return p(t.fromBytes(j))},toMontgomerySecret(j){if(d===void 0)throw new Error("Montgomery conversion is not supported for this curve");return d(j)}};return Object.freeze(L),Object.freeze(z),Object.freeze({keygen:mx($,T),getPublicKey:T,sign:O,verify:W,utils:z,Point:t,lengths:L})}var Zd=BigInt(1),gx=BigInt(2);var ov=BigInt(5),nv=BigInt(8),Jd=BigInt("0x7fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffed"),sv={p:Jd,n:BigInt("0x1000000000000000000000000000000014def9dea2f79cd65812631a5cf5d3ed"),h:nv,a:BigInt("0x7fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffec"),d:BigInt("0x52036cee2b6ffe738cc740797779e89800700a4d4141d8ab75eb4dca135978a3"),Gx:BigInt("0x216936d3cd6e53fec0a4e231fdd6dc5c692cc7609525a7b2c9562d608f25d51a"),Gy:BigInt("0x6666666666666666666666666666666666666666666666666666666666666658")};function av(t){let e=BigInt(10),r=BigInt(20),o=BigInt(40),n=BigInt(80),s=Jd,i=t*t%s*t%s,l=Jr(i,gx,s)*i%s,f=Jr(l,Zd,s)*t%s,c=Jr(f,ov,s)*f%s,u=Jr(c,e,s)*c%s,p=Jr(u,r,s)*u%s,d=Jr(p,o,s)*p%s,g=Jr(d,n,s)*d%s,w=Jr(g,n,s)*d%s,y=Jr(w,e,s)*c%s;return{pow_p_5_8:Jr(y,gx,s)*t%s,b2:i}}function bx(t){return t[0]&=248,t[31]&=127,t[31]|=64,t}var xx=BigInt("19681161376707505956807079304988542015446066515923890162744021073123829784752");function iv(t,e){let r=Jd,o=gt(e*e*e,r),n=gt(o*o*e,r),s=av(t*n).pow_p_5_8,a=gt(t*o*s,r),i=gt(e*a*a,r),l=a,f=gt(a*xx,r),c=i===t,u=i===gt(-t,r),p=i===gt(-t*xx,r);return c&&(a=l),(u||p)&&(a=f),sx(a,r)&&(a=gt(-a,r)),{isValid:c||u,value:a}}var Qd=Bf(sv,{uvRatio:iv}),yx=Qd.Fp;function lv(t){let{y:e}=t;return yx.toBytes(yx.div(Zd+e,Zd-e))}function fv(t){let e=Qd.Fp.BYTES;return ot(t,e),bx(da(t.subarray(0,e))).slice(0,e)}function uv(t){return Rf(Qd,da,Object.assign({adjustScalarBytes:bx,toMontgomery:lv,toMontgomerySecret:fv,zip215:!0},t))}var un=uv({});var Mf=(()=>{let t="0123456789abcdefea489fd61c02b753b8c052fdae3671947931dcbe265a40f8905724afe1bc683d2c6a0b834d75fe19c51fed4a0763928bdb7ec13950f4862a6fe9b308c2d714a5a2847615fb9e3cd0",e=new Uint8Array(256);for(let r=0;r<256;r++)e[r]=parseInt(t[r%160],16);return e})();var Lf=sn;var Uf=class{S;buffer;buffer32;words;finished=!1;destroyed=!1;length=0;pos=0;blockLen;outputLen;canXOF=!1;constructor(e,r,o){st(e),st(r),this.blockLen=e,this.outputLen=r,this.buffer=new Uint8Array(e),this.words=o||Uint32Array,this.buffer32=new this.words(this.buffer.buffer,0,e>>>2)}update(e){$t(this),ot(e);let{blockLen:r,buffer:o,buffer32:n}=this,s=e.length,a=e.byteOffset,i=e.buffer;for(let l=0;l<s;){this.pos===r&&(Lf(n),this.compress(n,0,!1),Lf(n),this.pos=0);let f=Math.min(r-this.pos,s-l),c=a+l;if(ua&&f===r&&!(c%4)&&l+f<s){let u=new this.words(i,c,Math.floor((s-l)/4));for(let p=0;l+r<s;p+=n.length,l+=r)this.length+=r,this.compress(u,p,!1);continue}o.set(l===0&&f===s?e:e.subarray(l,l+f),this.pos),this.pos+=f,this.length+=f,l+=f}return this}digestInto(e){if($t(this),co(e,this),e.byteOffset&3)throw new RangeError('"output" expected 4-byte aligned byteOffset, got '+e.byteOffset);let{pos:r,buffer32:o}=this;this.finished=!0,this.buffer.fill(0,r),Lf(o),this.compress(o,0,!0),Lf(o);let n=this.get(),s=e===this.buffer?o:Si(e),a=Math.floor(this.outputLen/4);for(let c=0;c<a;c++)s[c]=Rg(n[c]);let i=this.outputLen%4;if(!i)return;let l=a*4,f=n[a];for(let c=0;c<i;c++)e[l+c]=f>>>8*c}digest(){let{buffer:e,outputLen:r}=this;this.digestInto(e);let o=e.slice(0,r);return this.destroy(),o}_cloneInto(e){let{buffer:r,length:o,finished:n,destroyed:s,outputLen:a,pos:i}=this;return e||=new this.constructor({dkLen:a}),this.S&&e.S.set(this.S),e.buffer.set(r),e.destroyed=s,e.finished=n,e.length=o,e.pos=i,e.outputLen=a,e}clone(){return this._cloneInto()}};var xr={CHUNK_START:1,CHUNK_END:2,PARENT:4,ROOT:8,KEYED_HASH:16,DERIVE_KEY_CONTEXT:32,DERIVE_KEY_MATERIAL:64},fs=Ti.slice(),cv=new Int32Array(fs),dv=["dkLen","key","context"],Ui=sn;function ma(t,e,r,o,n,s,a,i,l){n|=0,s|=0,a|=0,i|=0;let f=r[0]|0,c=r[1]|0,u=r[2]|0,p=r[3]|0,d=r[4]|0,g=r[5]|0,w=r[6]|0,y=r[7]|0,S=1779033703,b=-1150833019,A=1013904242,_=-1521486534,T=n,E=s,O=a,P=i,W=t[e]|0,q=t[e+1]|0,L=t[e+2]|0,$=t[e+3]|0,F=t[e+4]|0,H=t[e+5]|0,z=t[e+6]|0,j=t[e+7]|0,N=t[e+8]|0,Q=t[e+9]|0,Z=t[e+10]|0,te=t[e+11]|0,se=t[e+12]|0,re=t[e+13]|0,G=t[e+14]|0,R=t[e+15]|0;for(let C=0,Y=0;C<4;C++)f=(f+W|0)+d|0,c=(c+L|0)+g|0,u=(u+F|0)+w|0,p=(p+z|0)+y|0,T^=f,T=T>>>16|T<<16,E^=c,E=E>>>16|E<<16,O^=u,O=O>>>16|O<<16,P^=p,P=P>>>16|P<<16,S=S+T|0,b=b+E|0,A=A+O|0,_=_+P|0,d^=S,d=d>>>12|d<<20,g^=b,g=g>>>12|g<<20,w^=A,w=w>>>12|w<<20,y^=_,y=y>>>12|y<<20,f=(f+q|0)+d|0,c=(c+$|0)+g|0,u=(u+H|0)+w|0,p=(p+j|0)+y|0,T^=f,T=T>>>8|T<<24,E^=c,E=E>>>8|E<<24,O^=u,O=O>>>8|O<<24,P^=p,P=P>>>8|P<<24,S=S+T|0,b=b+E|0,A=A+O|0,_=_+P|0,d^=S,d=d>>>7|d<<25,g^=b,g=g>>>7|g<<25,w^=A,w=w>>>7|w<<25,y^=_,y=y>>>7|y<<25,f=(f+N|0)+g|0,c=(c+Z|0)+w|0,u=(u+se|0)+y|0,p=(p+G|0)+d|0,P^=f,P=P>>>16|P<<16,T^=c,T=T>>>16|T<<16,E^=u,E=E>>>16|E<<16,O^=p,O=O>>>16|O<<16,A=A+P|0,_=_+T|0,S=S+E|0,b=b+O|0,g^=A,g=g>>>12|g<<20,w^=_,w=w>>>12|w<<20,y^=S,y=y>>>12|y<<20,d^=b,d=d>>>12|d<<20,f=(f+Q|0)+g|0,c=(c+te|0)+w|0,u=(u+re|0)+y|0,p=(p+R|0)+d|0,P^=f,P=P>>>8|P<<24,T^=c,T=T>>>8|T<<24,E^=u,E=E>>>8|E<<24,O^=p,O=O>>>8|O<<24,A=A+P|0,_=_+T|0,S=S+E|0,b=b+O|0,g^=A,g=g>>>7|g<<25,w^=_,w=w>>>7|w<<25,y^=S,y=y>>>7|y<<25,d^=b,d=d>>>7|d<<25,C<3&&(f=(f+L|0)+d|0,c=(c+$|0)+g|0,u=(u+j|0)+w|0,p=(p+F|0)+y|0,T^=f,T=T>>>16|T<<16,E^=c,E=E>>>16|E<<16,O^=u,O=O>>>16|O<<16,P^=p,P=P>>>16|P<<16,S=S+T|0,b=b+E|0,A=A+O|0,_=_+P|0,d^=S,d=d>>>12|d<<20,g^=b,g=g>>>12|g<<20,w^=A,w=w>>>12|w<<20,y^=_,y=y>>>12|y<<20,f=(f+z|0)+d|0,c=(c+Z|0)+g|0,u=(u+W|0)+w|0,p=(p+re|0)+y|0,T^=f,T=T>>>8|T<<24,E^=c,E=E>>>8|E<<24,O^=u,O=O>>>8|O<<24,P^=p,P=P>>>8|P<<24,S=S+T|0,b=b+E|0,A=A+O|0,_=_+P|0,d^=S,d=d>>>7|d<<25,g^=b,g=g>>>7|g<<25,w^=A,w=w>>>7|w<<25,y^=_,y=y>>>7|y<<25,f=(f+q|0)+g|0,c=(c+se|0)+w|0,u=(u+Q|0)+y|0,p=(p+R|0)+d|0,P^=f,P=P>>>16|P<<16,T^=c,T=T>>>16|T<<16,E^=u,E=E>>>16|E<<16,O^=p,O=O>>>16|O<<16,A=A+P|0,_=_+T|0,S=S+E|0,b=b+O|0,g^=A,g=g>>>12|g<<20,w^=_,w=w>>>12|w<<20,y^=S,y=y>>>12|y<<20,d^=b,d=d>>>12|d<<20,f=(f+te|0)+g|0,c=(c+H|0)+w|0,u=(u+G|0)+y|0,p=(p+N|0)+d|0,P^=f,P=P>>>8|P<<24,T^=c,T=T>>>8|T<<24,E^=u,E=E>>>8|E<<24,O^=p,O=O>>>8|O<<24,A=A+P|0,_=_+T|0,S=S+E|0,b=b+O|0,g^=A,g=g>>>7|g<<25,w^=_,w=w>>>7|w<<25,y^=S,y=y>>>7|y<<25,d^=b,d=d>>>7|d<<25,Y=W,W=$,$=se,se=te,te=Y,Y=q,q=F,F=re,re=R,R=Y,Y=L,L=Z,Z=Q,Q=H,H=Y,Y=z,z=j,j=G,G=N,N=Y);l&&(o[8]=S^r[0],o[9]=b^r[1],o[10]=A^r[2],o[11]=_^r[3],o[12]=T^r[4],o[13]=E^r[5],o[14]=O^r[6],o[15]=P^r[7]),o[0]=f^S,o[1]=c^b,o[2]=u^A,o[3]=p^_,o[4]=d^T,o[5]=g^E,o[6]=w^O,o[7]=y^P}var pv=new Int32Array(24),ep=!1;function wx(t,e,r,o){let n=0,s=8;for(;n+4<=r;n+=4,s++){let a=e+n;o[s]=t[a]|t[a+1]<<8|t[a+2]<<16|t[a+3]<<24}if(n<r){let a=0;for(let i=0;n<r;n++,i+=8)a|=t[e+n]<<i;o[s++]=a}for(;s<24;s++)o[s]=0}function mv(t,e,r){let o=xr.CHUNK_START,n=cv,s=0;if(ua&&e>64&&!(t.byteOffset&3)){let l=new Int32Array(t.buffer,t.byteOffset,e>>>2);for(;e-s>64;s+=64,o=0,n=r)ma(l,s>>>2,n,r,0,0,64,o,!1)}else for(;e-s>64;s+=64,o=0,n=r)wx(t,s,64,r),ma(r,8,n,r,0,0,64,o,!1);let a=e-s;wx(t,s,a,r),ma(r,8,n,r,0,0,a,o|xr.CHUNK_END|xr.ROOT,!1);let i=new Uint8Array(32);for(let l=0;l<8;l++){let f=r[l],c=l*4;i[c]=f,i[c+1]=f>>>8,i[c+2]=f>>>16,i[c+3]=f>>>24}return i}function hv(t,e){let r=!ep,o=r?pv:new Int32Array(24);r&&(ep=!0);try{return mv(t,e,o)}finally{for(let n=0;n<24;n++)o[n]=0;r&&(ep=!1)}}var tp=class t extends Uf{canXOF=!0;chunkPos=0;chunksDone=0;flags=0;IV;state;stack=[];posOut=0;bufferOut32=new Int32Array(16);bufferOut;chunkOut=0;enableXOF=!0;constructor(e,r=0){let o=e===void 0?void 0:os({},e,"opts",dv);super(64,o===void 0||o.dkLen===void 0?32:o.dkLen,Int32Array);let n=o?.key,s=o?.context,a=s!==void 0;if(n!==void 0){if(a)throw new Error('cannot use both "key" and "context"');ot(n,32,"key");let i=_i(n);this.IV=Si(i),sn(this.IV),this.flags=r|xr.KEYED_HASH}else if(a){ot(s,void 0,"context");let i=s,l=new t({dkLen:32},xr.DERIVE_KEY_CONTEXT).update(i).digest();this.IV=Si(l),sn(this.IV),this.flags=r|xr.DERIVE_KEY_MATERIAL}else this.IV=fs,this.flags=r;this.state=new Int32Array(8),this.state.set(this.IV),this.bufferOut=Pg(this.bufferOut32)}get(){return[]}set(){}compress(e,r=0,o=!1){let n=this.flags;this.chunkPos||(n|=xr.CHUNK_START),(this.chunkPos===15||o)&&(n|=xr.CHUNK_END),o||(this.pos=this.blockLen);let s=this.chunksDone;if(ma(e,r,this.state,this.state,bf(s),yf(s),this.pos,n,!1),this.chunkPos+=1,this.chunkPos===16||o){let{IV:a,stack:i,buffer32:l}=this,f=this.state,c;for(let p=this.chunksDone+1;o||!(p&1);p=Math.floor(p/2)){let d=i.pop();if(!d)break;l.set(d,0),l.set(f,8),f.set(a),ma(l,0,f,f,0,0,64,this.flags|xr.PARENT,!1),c&&Be(c),c=d}this.chunksDone++,this.chunkPos=0,i.push(f);let u=c||new Int32Array(8);u.set(a),this.state=u}this.pos=0}_cloneInto(e){let r=!!e&&e.finished&&!e.destroyed;e=super._cloneInto(e);let{IV:o,flags:n,state:s,chunkPos:a,posOut:i,chunkOut:l,stack:f,chunksDone:c}=this;return e.state.set(s),e.stack=f.map(u=>Int32Array.from(u)),o===fs?(e.IV!==fs&&Be(e.IV),e.IV=fs):e.IV===fs?e.IV=o.slice():e.IV.set(o),e.flags=n,e.chunkPos=a,e.chunksDone=c,e.posOut=i,e.chunkOut=l,e.enableXOF=this.enableXOF,this.finished?e.bufferOut32.set(this.bufferOut32):r&&Be(e.bufferOut32),e}destroy(){this.destroyed=!0,Be(this.state,this.buffer32,this.bufferOut32),this.IV!==fs&&Be(this.IV),Be(...this.stack)}b2CompressOut(){let{state:e,pos:r,flags:o,buffer32:n,bufferOut32:s}=this,a=this.chunkOut++,i=bf(a),l=yf(a);Ui(n),ma(n,0,e,s,i,l,r,o,!0),Ui(n),Ui(s),this.posOut=0}finish(){if(this.finished)return;this.finished=!0,this.buffer.fill(0,this.pos);let e=this.flags|xr.ROOT;this.stack.length?(e|=xr.PARENT,Ui(this.buffer32),this.compress(this.buffer32,0,!0),Ui(this.buffer32),this.chunksDone=0,this.pos=this.blockLen):e|=(this.chunkPos?0:xr.CHUNK_START)|xr.CHUNK_END,this.flags=e,this.posOut=this.blockLen}writeInto(e){$t(this,!1),ot(e),this.finish();let{blockLen:r,bufferOut:o}=this;for(let n=0,s=e.length;n<s;){this.posOut>=r&&this.b2CompressOut();let a=Math.min(r-this.posOut,s-n);if(this.posOut===0&&a===r)e.set(o,n);else for(let i=0;i<a;i++)e[n+i]=o[this.posOut+i];this.posOut+=a,n+=a}return e}xofInto(e){if(!this.enableXOF)throw new Error("no XOF after digest()");return this.writeInto(e)}xof(e){return this.xofInto(new Uint8Array(nn(e,"bytes")))}digestInto(e){if(co(e,this),this.finished)throw new Error("digest() was already called");this.enableXOF=!1,this.writeInto(e.length===this.outputLen?e:e.subarray(0,this.outputLen)),this.destroy()}digest(){return $t(this),xf(this)}},xo=vi(Ug(t=>new tp(t)),1024,hv,!0);var np=t=>Object.freeze(t());function Cx(t){return t instanceof Uint8Array||ArrayBuffer.isView(t)&&t.constructor.name==="Uint8Array"&&"BYTES_PER_ELEMENT"in t&&t.BYTES_PER_ELEMENT===1}function sp(t){if(!Cx(t))throw new TypeError("Uint8Array expected")}function gv(t,e){return Array.isArray(e)?e.length===0?!0:t?e.every(r=>typeof r=="string"):e.every(r=>Number.isSafeInteger(r)):!1}function xv(t){if(typeof t!="function")throw new TypeError("function expected");return!0}function ha(t,e){if(typeof e!="string")throw new TypeError(`${t}: string expected`);return!0}function If(t,e="number"){if(typeof t!="number")throw new TypeError(`${e}: expected number, got ${typeof t}`);if(!Number.isSafeInteger(t))throw new RangeError(`${e}: expected safe integer, got ${t}`)}function kx(t,e){if(!gv(!1,e))throw new TypeError(`${t}: array of numbers expected`)}function yv(...t){let e=s=>s,r=(s,a)=>i=>s(a(i)),o=t.map(s=>s.encode).reduceRight(r,e),n=t.map(s=>s.decode).reduce(r,e);return{encode:o,decode:n}}var bv=(()=>{let t=[];for(let e=0;e<40;e++)t.push(2**e);return t})();function _x(t,e=t.length){let r=new Array(e);for(let o=0;o<e;o++)r[o]=t[o];return r}var Sx=(()=>{try{let t=new TextDecoder;return t.decode(Uint8Array.of(65,48,43,127))==="A0+\x7F"?t:void 0}catch{return}})(),rp=8192;function wv(t){let e=t.length;if(Sx!==void 0&&e>=12)return Sx.decode(t);if(e<=rp)return String.fromCharCode.apply(null,t);let r="";for(let o=0;o<e;o+=rp)r+=String.fromCharCode.apply(null,t.subarray(o,o+rp));return r}function Px(t){if(If(t),t<=0||t>8)throw new RangeError("radix2: bits should be in (0..8]");let e=bv[t]-1;return{encode:r=>{sp(r);let o=r.length,n=new Uint8Array(Math.ceil(o*8/t)),s=0,a=0,i=0;for(let l=0;l<o;)for(l+2<o?(s=s<<24|r[l]<<16|r[l+1]<<8|r[l+2],a+=24,l+=3):(s=(s<<8|r[l])&65535,a+=8,l++);a-=t,n[i++]=s>>a&e,!(a<t););return a>0&&(n[i]=s<<t-a&e),n},decode:r=>{let o=r.length,n=new Uint8Array(Math.floor(o*t/8)),s=0,a=0,i=0;for(let l=0;l<o;l++)for(s=(s<<t|r[l])&65535,a+=t;a>=8;a-=8)n[i++]=s>>a-8&255;if(s=s<<8-a&255,a>=t)throw new Error("Excess padding");if(s>0)throw new Error(`Non-zero padding: ${s}`);return n}}}function Ox(t,e){let r=t.length;if(r>128)throw new Error("alphabet: max 128 letters");let o=new Uint8Array(r),n=new Int8Array(128).fill(-1);for(let s=0;s<r;s++){let a=t.charCodeAt(s);if(t.codePointAt(s)!==a||a>127)throw new Error("alphabet: single-char ASCII letters only");o[s]=a,n[a]=s}if(e!==void 0)for(let s of Object.keys(e)){let a=s.charCodeAt(0),i=n[e[s].charCodeAt(0)];if(s.length!==1||a>127||i===void 0||i===-1)throw new Error(`alphabet: invalid alias ${s}`);n[a]=i}return{encode:s=>{let a=new Uint8Array(s.length);for(let i=0;i<s.length;i++){let l=s[i],f=o[l];if(f===void 0)throw new Error(`alphabet.encode: invalid digit ${l}`);a[i]=f}return wv(a)},decode:s=>{ha("decode",s);let a=s.length,i=new Uint8Array(a);for(let l=0;l<a;l++){let f=s.charCodeAt(l),c=f<128?n[f]:-1;if(c===-1)throw new Error(`Unknown letter "${s[l]}". Allowed: ${t}`);i[l]=c}return i}}}function kv(t,e="="){return If(t),ha("padding",e),{encode(r){for(;r.length*t%8;)r+=e;return r},decode(r){ha("decode",r);let o=r.length;if(o*t%8)throw new Error("padding: invalid length");for(;o>0&&r[o-1]===e;o--)if((o-1)*t%8===0)throw new Error("padding: excess padding");return r.slice(0,o)}}}function vx(t){return xv(t),function(...e){try{return t.apply(null,e)}catch{}}}var _v=typeof Uint8Array.from([]).toBase64=="function"&&typeof Uint8Array.fromBase64=="function",Sv=/[\t\n\f\r ]/,vv=(t,e)=>{ha("base64",t);let r=e?"base64url":"base64";if(t.length>0&&Sv.test(t))throw new Error("invalid base64");return Uint8Array.fromBase64(t,{alphabet:r,lastChunkHandling:"strict"})},Av=np(()=>yv(Px(6),Ox("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"),kv(6)));var Bx=np(()=>_v?{encode(t){return sp(t),t.toBase64()},decode(t){return vv(t,!1)}}:Av);var op=Ox("qpzry9x8gf2tvdw0s3jn54khce6mua7l"),Tv=/^[\x21-\x60\x7b-\x7e]+$/;function Ax(t,e){for(let r=0;r<e.length;r++){let o=e.charCodeAt(r);if(o<33||o>126)throw new Error(`${t}: printable ASCII expected`)}}function Ev(t){let e=t.length,r=new Uint8Array(e);for(let o=0;o<e;o++){let n=t[o];if(n<0||n>=32)throw new Error(`alphabet.encode: invalid digit ${n}`);r[o]=n}return r}var Tx=[996825010,642813549,513874426,1027748829,705979059];function Ii(t){let e=t>>25,r=(t&33554431)<<5;for(let o=0;o<Tx.length;o++)(e>>o&1)===1&&(r^=Tx[o]);return r}function Ex(t,e,r=1){let o=t.length,n=1;for(let a=0;a<o;a++){let i=t.charCodeAt(a);if(i<33||i>126)throw new Error(`Invalid prefix (${t})`);n=Ii(n)^i>>5}n=Ii(n);for(let a=0;a<o;a++)n=Ii(n)^t.charCodeAt(a)&31;for(let a of e)n=Ii(n)^a;for(let a=0;a<6;a++)n=Ii(n);n^=r;let s=new Uint8Array(6);for(let a=0;a<6;a++)s[a]=n>>>5*(5-a)&31;return op.encode(s)}function Cv(t){let e=t==="bech32"?1:734539939,r=Px(5),o=u=>{sp(u);let p=u.length,d=new Array(Math.ceil(p*8/5)),g=0,w=0,y=0;for(let S=0;S<p;S++)for(g=g<<8|u[S],w+=8;w>=5;w-=5)d[y++]=g>>w-5&31;return w>0&&(d[y]=g<<5-w&31),d},n=u=>{kx("radix2.decode",u);let p=u.length,d=new Uint8Array(p);for(let g=0;g<p;g++){let w=u[g];if(w<0||w>=32)throw new Error(`convertRadix2: invalid word=${w}`);d[g]=w}return r.decode(d)},s=vx(n);function a(u,p,d=90){ha("bech32.encode prefix",u),d!==!1&&If(d,"limit"),Cx(p)&&(p=_x(p)),kx("bech32.encode",p);let g=u.length;if(g===0)throw new TypeError(`Invalid prefix length ${g}`);let w=g+7+p.length;if(d!==!1&&w>d)throw new TypeError(`Length ${w} exceeds limit ${d}`);Ax("bech32.encode prefix",u);let y=u.toLowerCase(),S=Ex(y,p,e);return`${y}1${op.encode(Ev(p))}${S}`}function i(u,p=90){ha("bech32.decode input",u),p!==!1&&If(p,"limit");let d=u.length;if(d<8||p!==!1&&d>p)throw new TypeError(`invalid string length ${d}, expected (8..${p})`);let g=u.toLowerCase();if(u!==g&&!Tv.test(u))throw Ax("bech32.decode input",u),new Error("mixed-case string not allowed");let w=g.lastIndexOf("1");if(w===0||w===-1)throw new Error('invalid separator "1"');let y=g.slice(0,w),S=g.slice(w+1);if(S.length<6)throw new Error("invalid data length");let b=op.decode(S),A=_x(b,b.length-6),_=Ex(y,A,e);if(!S.endsWith(_))throw new Error(`Invalid checksum in ${u}`);return{prefix:y,words:A}}let l=vx(i);function f(u,p=90){let{prefix:d,words:g}=i(u,p);return{prefix:d,words:g,bytes:n(g)}}function c(u,p){return a(u,o(p))}return{encode:a,decode:i,encodeFromBytes:c,decodeToBytes:f,decodeUnsafe:l,fromWords:n,fromWordsUnsafe:s,toWords:o}}var Fi=np(()=>Cv("bech32m"));var Pv="302e020100300506032b657004220420";function Rx(t){try{let{createPrivateKey:e,sign:r}=process.getBuiltinModule("node:crypto"),o=e({key:Buffer.from(he(Re(Pv),t).buffer),format:"der",type:"pkcs8"});return n=>new Uint8Array(r(null,n,o))}catch{return}}function Ur(t){for(let e=Object.getPrototypeOf(t);e!==Object.prototype;e=Object.getPrototypeOf(e))for(let[r,{value:o,get:n,set:s}]of Object.entries(Object.getOwnPropertyDescriptors(e)))r==="constructor"||Object.hasOwn(t,r)||(typeof o=="function"?Object.defineProperty(t,r,{value:o.bind(t),configurable:!0,writable:!0}):n&&!s&&Object.defineProperty(t,r,{get:n.bind(t),configurable:!0}))}var Ae=(t,e)=>xo(e,{context:We(t)}),Se=(t,e)=>Uint8Array.from({length:t},(r,o)=>Number(BigInt(e)>>BigInt(8*o)&255n)),ga=class t{#e;#t;publicKey;constructor(e){Ur(this),this.#e=e,this.publicKey=un.getPublicKey(e)}static make(){return new t(un.utils.randomSecretKey())}static import(e){return new t(xa(e,"a secret key"))}export(){return le(this.#e)}address(e){return ba(this.publicKey,e)}sign(e){return this.#t??=Rx(this.#e)??(r=>un.sign(r,this.#e)),this.#t(e)}};function xa(t,e){if(typeof t!="string"||!/^(0x)?[0-9a-f]{64}$/i.test(t))throw new M("invalid_value",`${e} has 64 hex digits`);return Re(t.slice(-64))}function Qt(t){if(Jt(t?.publicKey)&&t.publicKey.length===32&&typeof t.sign=="function")return Uint8Array.from(t.publicKey);throw new M("invalid_value","a signer has a `publicKey` of 32 bytes and a function `sign`, as a `Key` has")}async function ya(t,e,r){let[o,n]=[Ae(e,r),Qt(t)],s=await t.sign(o.slice(),{domain:e,record:r.slice()}),a=()=>Jt(s)&&s.length===64&&un.verify(s,o,n,{zip215:!1});if(!(t instanceof ga)&&!a())throw new M("bad_signature","the signer's signature does not fit its public key; nothing was sent");return he(r,s)}var ba=(t,e)=>at(Ae("smt 2026-11-20 account address",t),e),Di={value:"smt",development:"smtdev",test:"smttest"},at=(t,e)=>Fi.encode(e,Fi.toWords(t));function ue(t,e){let r=typeof t=="string"?Fi.decodeUnsafe(t):void 0,o=r&&Fi.fromWordsUnsafe(r.words);if(!r||!o||o.length!==32)throw new M("bad_address","this is no address: is it mistyped?");if(!Object.values(Di).includes(r.prefix))throw new M("bad_address","this is no address, and may be a secret key: an address begins with smt1, smttest1 or smtdev1");if(e!==void 0&&r.prefix!==e)throw new M("bad_address",`the address belongs to another network: this one's addresses begin with ${e}1`);return o}var cn=t=>t.slice(0,Math.max(t.lastIndexOf("1"),0)).toLowerCase();function ap(t,e,r="newer_version"){if(e>1)throw new M(r,`${t} has format version ${e}, but this release reads version 1: install a newer release`)}function ip(t){try{return Object(JSON.parse(t))}catch{return{}}}var Ov=t=>Number(/^smt[- ]\S+ (\d+)\r?(\n|$)/.exec(t)?.[1]??ip(t).version??1);function dn(t,e){let r;try{r=localStorage.getItem(t)}catch{return}if(r===null)return;let o=`this browser's item "${t}"`;if(ap(o,Ov(r)),!e.test(r))throw new M("damaged",`${o} is damaged`);return r}var Bv=["Object","Uint8Array","RegExp","Date","Error","Map","Set","WeakMap","WeakSet","ArrayBuffer","SharedArrayBuffer","DataView","Promise","URL","HTMLElement","Int8Array","Uint8ClampedArray","Int16Array","Uint16Array","Int32Array","Uint32Array","Float32Array","Float64Array","BigInt64Array","BigUint64Array","Tagged","Number","String","Boolean","BigInt","Symbol"];function lp(t){if(t===null)return"null";if(t===void 0)return"undefined";if(t===!0||t===!1)return"boolean";let e=typeof t;if(e==="string"||e==="number"||e==="bigint"||e==="symbol")return e;if(e==="function")return"Function";if(Array.isArray(t))return"Array";if(t instanceof Uint8Array)return"Uint8Array";if(t.constructor===Object)return"Object";let r=Rv(t);return r||"Object"}function Rv(t){let e=Object.prototype.toString.call(t).slice(8,-1);if(Bv.includes(e))return e}var I=class{constructor(e,r,o){this.major=e,this.majorEncoded=e<<5,this.name=r,this.terminal=o}toString(){return`Type[${this.major}].${this.name}`}compare(e){return this.major<e.major?-1:this.major>e.major?1:0}static equals(e,r){return e===r||e.major===r.major&&e.name===r.name}};I.uint=new I(0,"uint",!0);I.negint=new I(1,"negint",!0);I.bytes=new I(2,"bytes",!0);I.string=new I(3,"string",!0);I.array=new I(4,"array",!1);I.map=new I(5,"map",!1);I.tag=new I(6,"tag",!1);I.float=new I(7,"float",!0);I.false=new I(7,"false",!0);I.true=new I(7,"true",!0);I.null=new I(7,"null",!0);I.undefined=new I(7,"undefined",!0);I.break=new I(7,"break",!0);var oe=class{constructor(e,r,o){this.type=e,this.value=r,this.encodedLength=o,this.encodedBytes=void 0,this.byteValue=void 0}toString(){return`Token[${this.type}].${this.value}`}};var wa=class{constructor(){this.home=new Uint8Array(2048),this.buf=this.home,this.pos=0,this.start=0,this.segs=[],this.segLen=0}reset(){this.buf.length>this.home.length&&this.buf.length<=65536&&(this.home=this.buf),this.buf=this.home,this.pos=0,this.start=0,this.segs.length>0&&(this.segs=[],this.segLen=0)}grow(e){let r=this.pos-this.start;if(this.buf.length>=262144)r>0&&(this.segs.push(this.buf.subarray(this.start,this.pos)),this.segLen+=r),this.buf=new Uint8Array(e>262144?e:262144),this.pos=0,this.start=0;else{let o=this.buf.length*2;for(;o<r+e;)o*=2;let n=new Uint8Array(o);n.set(this.buf.subarray(this.start,this.pos)),this.buf=n,this.pos=r,this.start=0}}pushByte(e){this.pos>=this.buf.length&&this.grow(1),this.buf[this.pos++]=e}pushArr(e){let r=e.length;this.pos+r>this.buf.length&&this.grow(r);let o=this.buf,n=this.pos;for(let s=0;s<r;s++)o[n++]=e[s];this.pos=n}pushBytes(e){let r=e.length;if(r>=1024){this.pos>this.start&&(this.segs.push(this.buf.subarray(this.start,this.pos)),this.segLen+=this.pos-this.start),this.segs.push(e),this.segLen+=r,this.start=this.pos;return}this.pos+r>this.buf.length&&this.grow(r);let o=this.buf,n=this.pos;if(r<16)for(let s=0;s<r;s++)o[n++]=e[s];else o.set(e,n),n+=r;this.pos=n}push(e){Array.isArray(e)?this.pushArr(e):this.pushBytes(e)}toBytes(e=!1){let r;if(this.segs.length===0)r=new Uint8Array(this.buf.subarray(this.start,this.pos));else{r=new Uint8Array(this.segLen+(this.pos-this.start));let o=0;for(let n of this.segs)r.set(n,o),o+=n.length;r.set(this.buf.subarray(this.start,this.pos),o)}return e&&this.reset(),r}},us=class{constructor(e){this.dest=e,this.cursor=0}reset(){this.cursor=0}pushByte(e){if(this.cursor>=this.dest.length)throw new Error("write out of bounds, destination buffer is too small");this.dest[this.cursor++]=e}push(e){if(this.cursor+e.length>this.dest.length)throw new Error("write out of bounds, destination buffer is too small");this.dest.set(e,this.cursor),this.cursor+=e.length}pushArr(e){let r=e.length;if(this.cursor+r>this.dest.length)throw new Error("write out of bounds, destination buffer is too small");let o=this.dest,n=this.cursor;for(let s=0;s<r;s++)o[n++]=e[s];this.cursor=n}pushBytes(e){this.push(e)}toBytes(e=!1){let r=this.dest.subarray(0,this.cursor);return e&&this.reset(),r}};var ce="CBOR decode error:",Ir="CBOR encode error:",Ni=[];Ni[23]=1;Ni[24]=2;Ni[25]=3;Ni[26]=5;Ni[27]=9;function Io(t,e,r){if(t.length-e<r)throw new Error(`${ce} not enough data for type`)}var xt=[24,256,65536,4294967296,BigInt("18446744073709551616")];function yr(t,e,r){Io(t,e,1);let o=t[e];if(r.strict===!0&&o<xt[0])throw new Error(`${ce} integer encoded in more bytes than necessary (strict decode)`);return o}function br(t,e,r){Io(t,e,2);let o=t[e]<<8|t[e+1];if(r.strict===!0&&o<xt[1])throw new Error(`${ce} integer encoded in more bytes than necessary (strict decode)`);return o}function wr(t,e,r){Io(t,e,4);let o=t[e]*16777216+(t[e+1]<<16)+(t[e+2]<<8)+t[e+3];if(r.strict===!0&&o<xt[2])throw new Error(`${ce} integer encoded in more bytes than necessary (strict decode)`);return o}function kr(t,e,r){Io(t,e,8);let o=t[e]*16777216+(t[e+1]<<16)+(t[e+2]<<8)+t[e+3],n=t[e+4]*16777216+(t[e+5]<<16)+(t[e+6]<<8)+t[e+7],s=(BigInt(o)<<BigInt(32))+BigInt(n);if(r.strict===!0&&s<xt[3])throw new Error(`${ce} integer encoded in more bytes than necessary (strict decode)`);if(s<=Number.MAX_SAFE_INTEGER)return Number(s);if(r.allowBigInt===!0)return s;throw new Error(`${ce} integers outside of the safe integer range are not supported`)}function Mx(t,e,r,o){return new oe(I.uint,yr(t,e+1,o),2)}function Lx(t,e,r,o){return new oe(I.uint,br(t,e+1,o),3)}function Ux(t,e,r,o){return new oe(I.uint,wr(t,e+1,o),5)}function Ix(t,e,r,o){return new oe(I.uint,kr(t,e+1,o),9)}function yo(t,e){return vt(t,0,e.value)}function vt(t,e,r){if(r<xt[0]){let o=Number(r);t.pushByte(e|o)}else if(r<xt[1]){let o=Number(r);t.pushArr([e|24,o])}else if(r<xt[2]){let o=Number(r);t.pushArr([e|25,o>>>8,o&255])}else if(r<xt[3]){let o=Number(r);t.pushArr([e|26,o>>>24&255,o>>>16&255,o>>>8&255,o&255])}else{let o=BigInt(r);if(o<xt[4]){let n=[e|27,0,0,0,0,0,0,0],s=Number(o&BigInt(4294967295)),a=Number(o>>BigInt(32)&BigInt(4294967295));n[8]=s&255,s=s>>8,n[7]=s&255,s=s>>8,n[6]=s&255,s=s>>8,n[5]=s&255,n[4]=a&255,a=a>>8,n[3]=a&255,a=a>>8,n[2]=a&255,a=a>>8,n[1]=a&255,t.pushArr(n)}else throw new Error(`${Ir} encountered BigInt larger than allowable range`)}}yo.encodedSize=function(e){return vt.encodedSize(e.value)};vt.encodedSize=function(e){if(e<xt[0])return 1;if(e<xt[1])return 2;if(e<xt[2])return 3;if(e<xt[3])return 5;if(e>=xt[4])throw new Error(`${Ir} encountered BigInt larger than allowable range`);return 9};yo.compareTokens=function(e,r){return e.value<r.value?-1:e.value>r.value?1:0};function Fx(t,e,r,o){return new oe(I.negint,-1-yr(t,e+1,o),2)}function Dx(t,e,r,o){return new oe(I.negint,-1-br(t,e+1,o),3)}function Nx(t,e,r,o){return new oe(I.negint,-1-wr(t,e+1,o),5)}var fp=BigInt(-1),Hx=BigInt(1);function qx(t,e,r,o){let n=kr(t,e+1,o);if(typeof n!="bigint"){let s=-1-n;if(s>=Number.MIN_SAFE_INTEGER)return new oe(I.negint,s,9)}if(o.allowBigInt!==!0)throw new Error(`${ce} integers outside of the safe integer range are not supported`);return new oe(I.negint,fp-BigInt(n),9)}function Ff(t,e){let r=e.value,o=typeof r=="bigint"?r*fp-Hx:r*-1-1;vt(t,e.type.majorEncoded,o)}Ff.encodedSize=function(e){let r=e.value,o=typeof r=="bigint"?r*fp-Hx:r*-1-1;if(o<xt[0])return 1;if(o<xt[1])return 2;if(o<xt[2])return 3;if(o<xt[3])return 5;if(o>=xt[4])throw new Error(`${Ir} encountered BigInt larger than allowable range`);return 9};Ff.compareTokens=function(e,r){return e.value<r.value?1:e.value>r.value?-1:0};var $x=globalThis.process&&!globalThis.process.browser&&globalThis.Buffer&&typeof globalThis.Buffer.isBuffer=="function",Lv=new TextEncoder;function up(t){return $x&&globalThis.Buffer.isBuffer(t)}function Wx(t){return t instanceof Uint8Array?up(t)?new Uint8Array(t.buffer,t.byteOffset,t.byteLength):t:Uint8Array.from(t)}var Uv=24,Iv=200,Hi=$x?t=>t.length>=Uv?globalThis.Buffer.from(t):jx(t):t=>t.length>=Iv?Lv.encode(t):jx(t),bo=t=>Uint8Array.from(t);function ka(t,e){if(up(t)&&up(e))return t.compare(e);for(let r=0;r<t.length;r++)if(t[r]!==e[r])return t[r]<e[r]?-1:1;return 0}function jx(t){let e=[],r=0;for(let o=0;o<t.length;o++){let n=t.charCodeAt(o);n<128?e[r++]=n:n<2048?(e[r++]=n>>6|192,e[r++]=n&63|128):(n&64512)===55296&&o+1<t.length&&(t.charCodeAt(o+1)&64512)===56320?(n=65536+((n&1023)<<10)+(t.charCodeAt(++o)&1023),e[r++]=n>>18|240,e[r++]=n>>12&63|128,e[r++]=n>>6&63|128,e[r++]=n&63|128):(n>=55296&&n<=57343&&(n=65533),e[r++]=n>>12|224,e[r++]=n>>6&63|128,e[r++]=n&63|128)}return e}function qi(t,e,r,o){Io(t,e,r+o);let n=t.slice(e+r,e+r+o);return new oe(I.bytes,n,r+o)}function Vx(t,e,r,o){return qi(t,e,1,r)}function Gx(t,e,r,o){return qi(t,e,2,yr(t,e+1,o))}function zx(t,e,r,o){return qi(t,e,3,br(t,e+1,o))}function Kx(t,e,r,o){return qi(t,e,5,wr(t,e+1,o))}function Xx(t,e,r,o){let n=kr(t,e+1,o);if(typeof n=="bigint")throw new Error(`${ce} 64-bit integer bytes lengths not supported`);return qi(t,e,9,n)}function Df(t){return t.encodedBytes===void 0&&(t.encodedBytes=I.equals(t.type,I.string)?Hi(t.value):t.value),t.encodedBytes}function _a(t,e){let r=Df(e);vt(t,e.type.majorEncoded,r.length),t.push(r)}_a.encodedSize=function(e){let r=Df(e);return vt.encodedSize(r.length)+r.length};_a.compareTokens=function(e,r){return Fv(Df(e),Df(r))};function Fv(t,e){return t.length<e.length?-1:t.length>e.length?1:ka(t,e)}var Yx=new TextDecoder("utf-8",{ignoreBOM:!0}),Nv=new TextDecoder("utf-8",{ignoreBOM:!0,fatal:!0}),Hv=32;function qv(t,e,r,o){if(r-e<Hv){let s="";for(let a=e;a<r;a++){let i=t[a];if(i&128)return o.rejectInvalidUtf8===!0?Zx(t,e,r):Yx.decode(t.subarray(e,r));s+=String.fromCharCode(i)}return s}return o.rejectInvalidUtf8===!0?Zx(t,e,r):Yx.decode(t.subarray(e,r))}function Zx(t,e,r){try{return Nv.decode(t.subarray(e,r))}catch{throw new Error(`${ce} invalid UTF-8 in text string`)}}function ji(t,e,r,o,n){let s=r+o;Io(t,e,s);let a=new oe(I.string,qv(t,e+r,e+s,n),s);return n.retainStringBytes===!0&&(a.byteValue=t.slice(e+r,e+s)),a}function Jx(t,e,r,o){return ji(t,e,1,r,o)}function Qx(t,e,r,o){return ji(t,e,2,yr(t,e+1,o),o)}function ey(t,e,r,o){return ji(t,e,3,br(t,e+1,o),o)}function ty(t,e,r,o){return ji(t,e,5,wr(t,e+1,o),o)}function ry(t,e,r,o){let n=kr(t,e+1,o);if(typeof n=="bigint")throw new Error(`${ce} 64-bit integer string lengths not supported`);return ji(t,e,9,n,o)}var oy=_a;function Sa(t,e,r,o){return new oe(I.array,o,r)}function ny(t,e,r,o){return Sa(t,e,1,r)}function sy(t,e,r,o){return Sa(t,e,2,yr(t,e+1,o))}function ay(t,e,r,o){return Sa(t,e,3,br(t,e+1,o))}function iy(t,e,r,o){return Sa(t,e,5,wr(t,e+1,o))}function ly(t,e,r,o){let n=kr(t,e+1,o);if(typeof n=="bigint")throw new Error(`${ce} 64-bit integer array lengths not supported`);return Sa(t,e,9,n)}function fy(t,e,r,o){if(o.allowIndefinite===!1)throw new Error(`${ce} indefinite length items not allowed`);return Sa(t,e,1,1/0)}function Nf(t,e){vt(t,I.array.majorEncoded,e.value)}Nf.compareTokens=yo.compareTokens;Nf.encodedSize=function(e){return vt.encodedSize(e.value)};function va(t,e,r,o){return new oe(I.map,o,r)}function uy(t,e,r,o){return va(t,e,1,r)}function cy(t,e,r,o){return va(t,e,2,yr(t,e+1,o))}function dy(t,e,r,o){return va(t,e,3,br(t,e+1,o))}function py(t,e,r,o){return va(t,e,5,wr(t,e+1,o))}function my(t,e,r,o){let n=kr(t,e+1,o);if(typeof n=="bigint")throw new Error(`${ce} 64-bit integer map lengths not supported`);return va(t,e,9,n)}function hy(t,e,r,o){if(o.allowIndefinite===!1)throw new Error(`${ce} indefinite length items not allowed`);return va(t,e,1,1/0)}function Hf(t,e){vt(t,I.map.majorEncoded,e.value)}Hf.compareTokens=yo.compareTokens;Hf.encodedSize=function(e){return vt.encodedSize(e.value)};function gy(t,e,r,o){return new oe(I.tag,r,1)}function xy(t,e,r,o){return new oe(I.tag,yr(t,e+1,o),2)}function yy(t,e,r,o){return new oe(I.tag,br(t,e+1,o),3)}function by(t,e,r,o){return new oe(I.tag,wr(t,e+1,o),5)}function wy(t,e,r,o){return new oe(I.tag,kr(t,e+1,o),9)}function qf(t,e){vt(t,I.tag.majorEncoded,e.value)}qf.compareTokens=yo.compareTokens;qf.encodedSize=function(e){return vt.encodedSize(e.value)};var jf=20,$f=21,Wf=22,Vf=23;function _y(t,e,r,o){if(o.allowUndefined===!1)throw new Error(`${ce} undefined values are not supported`);return o.coerceUndefinedToNull===!0?new oe(I.null,null,1):new oe(I.undefined,void 0,1)}function Sy(t,e,r,o){if(o.allowIndefinite===!1)throw new Error(`${ce} indefinite length items not allowed`);return new oe(I.break,void 0,1)}function cp(t,e,r){if(r){if(r.allowNaN===!1&&Number.isNaN(t))throw new Error(`${ce} NaN values are not supported`);if(r.allowInfinity===!1&&(t===1/0||t===-1/0))throw new Error(`${ce} Infinity values are not supported`)}return new oe(I.float,t,e)}function vy(t,e,r,o){return cp(Gf(t,e+1),3,o)}function Ay(t,e,r,o){return cp(zf(t,e+1),5,o)}function Ty(t,e,r,o){return cp(Py(t,e+1),9,o)}function $i(t,e,r){let o=e.value;if(o===!1)t.pushByte(I.float.majorEncoded|jf);else if(o===!0)t.pushByte(I.float.majorEncoded|$f);else if(o===null)t.pushByte(I.float.majorEncoded|Wf);else if(o===void 0)I.equals(e.type,I.break)||t.pushByte(I.float.majorEncoded|Vf);else{let n,s=!1;(!r||r.float64!==!0)&&(dp(o),n=Gf(At,1),o===n||Number.isNaN(o)?(At[0]=249,t.pushBytes(At.slice(0,3)),s=!0):(pp(o),n=zf(At,1),o===n&&(At[0]=250,t.pushBytes(At.slice(0,5)),s=!0))),s||(Cy(o),n=Py(At,1),At[0]=251,t.pushBytes(At.slice(0,9)))}}$i.encodedSize=function(e,r){let o=e.value;if(o===void 0)return I.equals(e.type,I.break)?0:1;if(o===!1||o===!0||o===null)return 1;if(!r||r.float64!==!0){dp(o);let n=Gf(At,1);if(o===n||Number.isNaN(o))return 3;if(pp(o),n=zf(At,1),o===n)return 5}return 9};var Ey=new ArrayBuffer(9),Fr=new DataView(Ey,1),At=new Uint8Array(Ey,0);function dp(t){if(t===1/0)Fr.setUint16(0,31744,!1);else if(t===-1/0)Fr.setUint16(0,64512,!1);else if(Number.isNaN(t))Fr.setUint16(0,32256,!1);else{Fr.setFloat32(0,t);let e=Fr.getUint32(0),r=(e&2139095040)>>23,o=e&8388607;if(r===255)Fr.setUint16(0,31744,!1);else if(r===0)Fr.setUint16(0,(e&2147483648)>>16|o>>13,!1);else{let n=r-127;n<-24?Fr.setUint16(0,0):n<-14?Fr.setUint16(0,(e&2147483648)>>16|(8388608|o)>>-1-n,!1):Fr.setUint16(0,(e&2147483648)>>16|n+15<<10|o>>13,!1)}}}function Gf(t,e){if(t.length-e<2)throw new Error(`${ce} not enough data for float16`);let r=(t[e]<<8)+t[e+1];if(r===31744)return 1/0;if(r===64512)return-1/0;if(r===32256)return NaN;let o=r>>10&31,n=r&1023,s;return o===0?s=n*2**-24:o!==31?s=(n+1024)*2**(o-25):s=n===0?1/0:NaN,r&32768?-s:s}function pp(t){Fr.setFloat32(0,t,!1)}function zf(t,e){if(t.length-e<4)throw new Error(`${ce} not enough data for float32`);let r=(t.byteOffset||0)+e;return new DataView(t.buffer,r,4).getFloat32(0,!1)}function Cy(t){Fr.setFloat64(0,t,!1)}function Py(t,e){if(t.length-e<8)throw new Error(`${ce} not enough data for float64`);let r=(t.byteOffset||0)+e;return new DataView(t.buffer,r,8).getFloat64(0,!1)}function Gv(t,e){let r=t.value;if(r===!1)return Uint8Array.of(I.float.majorEncoded|jf);if(r===!0)return Uint8Array.of(I.float.majorEncoded|$f);if(r===null)return Uint8Array.of(I.float.majorEncoded|Wf);if(r===void 0)return Uint8Array.of(I.float.majorEncoded|Vf);if(!e){if(dp(r),r===Gf(At,1)||Number.isNaN(r))return At[0]=249,At.slice(0,3);if(pp(r),r===zf(At,1))return At[0]=250,At.slice(0,5)}return Cy(r),At[0]=251,At.slice(0,9)}function ky(t,e){let r=t,o=e?.float64===!0,n=o?r._keyBytesFloat64:r._keyBytes;if(n!==void 0)return n;let s=Gv(t,o);return o?r._keyBytesFloat64=s:r._keyBytes=s,s}$i.compareTokens=function(e,r,o){let n=ky(e,o),s=ky(r,o);return n.length!==s.length?n.length<s.length?-1:1:ka(n,s)};function Ie(t,e,r){throw new Error(`${ce} encountered invalid minor (${r}) for major ${t[e]>>>5}`)}function Kf(t){return()=>{throw new Error(`${ce} ${t}`)}}var ee=[];for(let t=0;t<=23;t++)ee[t]=Ie;ee[24]=Mx;ee[25]=Lx;ee[26]=Ux;ee[27]=Ix;ee[28]=Ie;ee[29]=Ie;ee[30]=Ie;ee[31]=Ie;for(let t=32;t<=55;t++)ee[t]=Ie;ee[56]=Fx;ee[57]=Dx;ee[58]=Nx;ee[59]=qx;ee[60]=Ie;ee[61]=Ie;ee[62]=Ie;ee[63]=Ie;for(let t=64;t<=87;t++)ee[t]=Vx;ee[88]=Gx;ee[89]=zx;ee[90]=Kx;ee[91]=Xx;ee[92]=Ie;ee[93]=Ie;ee[94]=Ie;ee[95]=Kf("indefinite length bytes/strings are not supported");for(let t=96;t<=119;t++)ee[t]=Jx;ee[120]=Qx;ee[121]=ey;ee[122]=ty;ee[123]=ry;ee[124]=Ie;ee[125]=Ie;ee[126]=Ie;ee[127]=Kf("indefinite length bytes/strings are not supported");for(let t=128;t<=151;t++)ee[t]=ny;ee[152]=sy;ee[153]=ay;ee[154]=iy;ee[155]=ly;ee[156]=Ie;ee[157]=Ie;ee[158]=Ie;ee[159]=fy;for(let t=160;t<=183;t++)ee[t]=uy;ee[184]=cy;ee[185]=dy;ee[186]=py;ee[187]=my;ee[188]=Ie;ee[189]=Ie;ee[190]=Ie;ee[191]=hy;for(let t=192;t<=215;t++)ee[t]=gy;ee[216]=xy;ee[217]=yy;ee[218]=by;ee[219]=wy;ee[220]=Ie;ee[221]=Ie;ee[222]=Ie;ee[223]=Ie;for(let t=224;t<=243;t++)ee[t]=Kf("simple values are not supported");ee[244]=Ie;ee[245]=Ie;ee[246]=Ie;ee[247]=_y;ee[248]=Kf("simple values are not supported");ee[249]=vy;ee[250]=Ay;ee[251]=Ty;ee[252]=Ie;ee[253]=Ie;ee[254]=Ie;ee[255]=Sy;var Qr=[];for(let t=0;t<24;t++)Qr[t]=new oe(I.uint,t,1);for(let t=-1;t>=-24;t--)Qr[31-t]=new oe(I.negint,t,1);Qr[64]=new oe(I.bytes,new Uint8Array(0),1);Qr[96]=new oe(I.string,"",1);Qr[128]=new oe(I.array,0,1);Qr[160]=new oe(I.map,0,1);Qr[244]=new oe(I.false,!1,1);Qr[245]=new oe(I.true,!0,1);Qr[246]=new oe(I.null,null,1);function mp(t){switch(t.type){case I.false:return bo([244]);case I.true:return bo([245]);case I.null:return bo([246]);case I.bytes:return t.value.length?void 0:bo([64]);case I.string:return t.value===""?bo([96]):void 0;case I.array:return t.value===0?bo([128]):void 0;case I.map:return t.value===0?bo([160]):void 0;case I.uint:return t.value<24?bo([Number(t.value)]):void 0;case I.negint:if(t.value>=-24)return bo([31-Number(t.value)])}}var Kv={float64:!1,mapSorter:hp,quickEncodeToken:mp},Iy=Object.freeze({mapSorter:Zv,quickEncodeToken:mp});function Xv(){let t=[];return t[I.uint.major]=yo,t[I.negint.major]=Ff,t[I.bytes.major]=_a,t[I.string.major]=oy,t[I.array.major]=Nf,t[I.map.major]=Hf,t[I.tag.major]=qf,t[I.float.major]=$i,t}var ds=Xv(),Xf=new wa,Yf=!1,ps=class t{constructor(e,r){this.obj=e,this.parent=r}includes(e){let r=this;do if(r.obj===e)return!0;while(r=r.parent);return!1}static createCheck(e,r){if(e&&e.includes(r))throw new Error(`${Ir} object contains circular references`);return new t(r,e)}},pn={null:new oe(I.null,null),undefined:new oe(I.undefined,void 0),true:new oe(I.true,!0),false:new oe(I.false,!1),emptyArray:new oe(I.array,0),emptyMap:new oe(I.map,0)},or={number(t,e,r,o){return!Number.isInteger(t)||!Number.isSafeInteger(t)?new oe(I.float,t):t>=0?new oe(I.uint,t):new oe(I.negint,t)},bigint(t,e,r,o){return t>=BigInt(0)?new oe(I.uint,t):new oe(I.negint,t)},Uint8Array(t,e,r,o){return new oe(I.bytes,t)},string(t,e,r,o){return new oe(I.string,t)},boolean(t,e,r,o){return t?pn.true:pn.false},null(t,e,r,o){return pn.null},undefined(t,e,r,o){return pn.undefined},ArrayBuffer(t,e,r,o){return new oe(I.bytes,new Uint8Array(t))},DataView(t,e,r,o){return new oe(I.bytes,new Uint8Array(t.buffer,t.byteOffset,t.byteLength))},Array(t,e,r,o){if(!t.length)return r.addBreakTokens===!0?[pn.emptyArray,new oe(I.break)]:pn.emptyArray;o=ps.createCheck(o,t);let n=[],s=0;for(let a of t)n[s++]=hn(a,r,o);return r.addBreakTokens?[new oe(I.array,t.length),n,new oe(I.break)]:[new oe(I.array,t.length),n]},Object(t,e,r,o){let n=e!=="Object",s=n?t.keys():Object.keys(t),a=n?t.size:s.length,i;if(a){i=new Array(a),o=ps.createCheck(o,t);let l=!n&&r.ignoreUndefinedProperties,f=0;for(let c of s){let u=n?t.get(c):t[c];l&&u===void 0||(i[f++]=[hn(c,r,o),hn(u,r,o)])}f<a&&(i.length=f)}return i?.length?(Yv(i,r),r.addBreakTokens?[new oe(I.map,i.length),i,new oe(I.break)]:[new oe(I.map,i.length),i]):r.addBreakTokens===!0?[pn.emptyMap,new oe(I.break)]:pn.emptyMap},Tagged(t,e,r,o){return[new oe(I.tag,t.tag),hn(t.value,r,o)]}};or.Map=or.Object;function Zf(t){return(e,r,o,n)=>{let s;try{s=t.call(e)}catch{throw new Error(`${Ir} unsupported type: ${r} (object only claims the tag via Symbol.toStringTag)`)}return hn(s,o,n)}}or.Number=Zf(Number.prototype.valueOf);or.String=Zf(String.prototype.valueOf);or.Boolean=Zf(Boolean.prototype.valueOf);or.BigInt=Zf(BigInt.prototype.valueOf);or.Buffer=or.Uint8Array;for(let t of"Uint8Clamped Uint16 Uint32 Int8 Int16 Int32 BigUint64 BigInt64 Float32 Float64".split(" "))or[`${t}Array`]=or.DataView;function hn(t,e={},r){let o=lp(t),n=e&&e.typeEncoders&&e.typeEncoders[o]||or[o];if(typeof n=="function"){let a=n(t,o,e,r);if(a!=null)return a}let s=or[o];if(!s)throw new Error(`${Ir} unsupported type: ${o}`);return s(t,o,e,r)}function Yv(t,e){let r=e.mapSorter;r&&t.sort((o,n)=>r(o,n,e))}var Oy=!1;function hp(t,e,r){let o=Array.isArray(t[0])?t[0][0]:t[0],n=Array.isArray(e[0])?e[0][0]:e[0];if(o.type.major!==n.type.major)return o.type.compare(n.type);let s=o.type.major,a=ds[s].compareTokens(o,n,r);if(a===0){if(s<=I.string.major)throw new Error(`${Ir} duplicate map key`);Oy||(Oy=!0,console.warn("WARNING: complex key types used, CBOR key sorting guarantees are gone"))}return a}function Zv(t,e){if(t[0]instanceof oe&&e[0]instanceof oe){let r=t[0],o=e[0];r._keyBytes||(r._keyBytes=By(r.value)),o._keyBytes||(o._keyBytes=By(o.value));let n=ka(r._keyBytes,o._keyBytes);if(n===0)throw new Error(`${Ir} duplicate map key`);return n}throw new Error("rfc8949MapSorter: complex key types are not supported yet")}function By(t){return Ny(t,ds,Iy)}function Aa(t,e,r,o){if(Array.isArray(e))for(let n of e)Aa(t,n,r,o);else r[e.type.major](t,e,o)}var Ry=I.uint.majorEncoded,My=I.negint.majorEncoded,Jv=I.bytes.majorEncoded,Fy=I.string.majorEncoded,Ly=I.array.majorEncoded,mn=I.map.majorEncoded,Qv=I.float.majorEncoded|jf,eA=I.float.majorEncoded|$f,tA=I.float.majorEncoded|Wf,rA=I.float.majorEncoded|Vf,oA=BigInt(-1),nA=BigInt(1);function eo(t,e,r){r<24?t.pushByte(e|Number(r)):vt(t,e,r)}function sA(t){return t.addBreakTokens!==!0}function Dy(t,e){return t.length-e.length||(t<e?-1:t>e?1:0)}function aA(t,e){return Dy(t[0],e[0])}var iA=256,lA=16;function Uy(t,e,r,o,n){let s=Hi(e);eo(t,Fy,s.length),Array.isArray(s)?t.pushArr(s):t.pushBytes(s),Wi(t,r,o,n)}function fA(t,e,r,o,n){let s=r.length;for(let l=0;l<s;l++){let f=r[l];if(f.length>iA)return!1;for(let c=0;c<f.length;c++)if(f.charCodeAt(c)>127)return!1}if(s===0)return t.pushByte(mn),!0;n=ps.createCheck(n,e);let a=o.ignoreUndefinedProperties,i=0;if(s<=lA){let l=new Array(s),f=new Array(s);for(let c=0;c<s;c++){let u=r[c],p=e[u];if(a&&p===void 0)continue;let d=i++;for(;d>0&&Dy(l[d-1],u)>0;)l[d]=l[d-1],f[d]=f[d-1],d--;l[d]=u,f[d]=p}if(i===0)return t.pushByte(mn),!0;eo(t,mn,i);for(let c=0;c<i;c++)Uy(t,l[c],f[c],o,n)}else{let l=[];for(let f=0;f<s;f++){let c=r[f],u=e[c];a&&u===void 0||l.push([c,u])}if(l.sort(aA),i=l.length,i===0)return t.pushByte(mn),!0;eo(t,mn,i);for(let f=0;f<i;f++)Uy(t,l[f][0],l[f][1],o,n)}return!0}function uA(t,e,r,o,n,s){let a=r==="Map",i=a?e.keys():s||Object.keys(e),l=a?e.size:i.length;if(!l){t.pushByte(mn);return}n=ps.createCheck(n,e);let f=!a&&o.ignoreUndefinedProperties,c=new Array(l),u=0;for(let p of i){let d=a?e.get(p):e[p];f&&d===void 0||(c[u++]=[hn(p,o,n),d])}if(u===0){t.pushByte(mn);return}u<l&&(c.length=u),c.sort((p,d)=>hp(p,d,o)),eo(t,mn,u);for(let[p,d]of c)Aa(t,p,ds,o),Wi(t,d,o,n)}function Wi(t,e,r,o){let n=lp(e),s=r.typeEncoders&&r.typeEncoders[n];if(s){let a=s(e,n,r,o);if(a!=null){Aa(t,a,ds,r);return}}switch(n){case"null":t.pushByte(tA);return;case"undefined":t.pushByte(rA);return;case"boolean":t.pushByte(e?eA:Qv);return;case"number":!Number.isInteger(e)||!Number.isSafeInteger(e)?$i(t,new oe(I.float,e),r):e>=0?eo(t,Ry,e):eo(t,My,e*-1-1);return;case"bigint":e>=BigInt(0)?eo(t,Ry,e):eo(t,My,e*oA-nA);return;case"string":{let a=Hi(e);eo(t,Fy,a.length),Array.isArray(a)?t.pushArr(a):t.pushBytes(a);return}case"Uint8Array":eo(t,Jv,e.length),t.pushBytes(e);return;case"Array":if(!e.length){t.pushByte(Ly);return}o=ps.createCheck(o,e),eo(t,Ly,e.length);for(let a of e)Wi(t,a,r,o);return;case"Object":case"Map":if(r.mapSorter===hp){let a=n==="Object"?Object.keys(e):void 0;if(a!==void 0&&!(r.typeEncoders&&r.typeEncoders.string)&&fA(t,e,a,r,o))return;uA(t,e,n,r,o,a)}else{let a=or.Object(e,n,r,o);Aa(t,a,ds,r)}return;default:{let a=or[n];if(!a)throw new Error(`${Ir} unsupported type: ${n}`);let i=a(e,n,r,o);Aa(t,i,ds,r)}}}function Ny(t,e,r,o){let n=o!==void 0,s=hn(t,r);if(!Array.isArray(s)&&r.quickEncodeToken){let i=r.quickEncodeToken(s);if(i){if(n){let f=new us(o);return f.pushBytes(i),f.toBytes()}return i}let l=e[s.type.major];if(l.encodedSize){let f=l.encodedSize(s,r);if(n){let p=new us(o);return l(p,s,r),p.toBytes()}let c=new Uint8Array(f),u=new us(c);if(l(u,s,r),u.cursor!==f)throw new Error(`Unexpected error: pre-calculated length for ${s} was wrong`);return c}}let a=n?new us(o):Yf?new wa:Xf;return a.reset(),Aa(a,s,e,r),a.toBytes(!0)}function gp(t,e){if(e=Object.assign({},Kv,e),sA(e)){if(Yf){let r=new wa;return Wi(r,t,e,void 0),r.toBytes()}Yf=!0;try{return Xf.reset(),Wi(Xf,t,e,void 0),Xf.toBytes(!0)}finally{Yf=!1}}return Ny(t,ds,e)}var cA={strict:!1,allowIndefinite:!0,allowUndefined:!0,allowBigInt:!0},Jf=class{constructor(e,r={}){this._pos=0,this.data=e,this.options=r}pos(){return this._pos}done(){return this._pos>=this.data.length}next(){let e=this.data[this._pos],r=Qr[e];if(r===void 0){let o=ee[e];if(!o)throw e===void 0?new Error(`${ce} not enough data`):new Error(`${ce} no decoder for major type ${e>>>5} (byte 0x${e.toString(16).padStart(2,"0")})`);let n=e&31;r=o(this.data,this._pos,n,this.options)}return this._pos+=r.encodedLength,r}},gn=Symbol.for("DONE"),xn=Symbol.for("BREAK");function dA(t,e,r){let o=[];for(let n=0;n<t.value;n++){let s=yn(e,r);if(s===xn){if(t.value===1/0)break;throw new Error(`${ce} got unexpected break to lengthed array`)}if(s===gn)throw new Error(`${ce} found array but not enough entries (got ${n}, expected ${t.value})`);o[n]=s}return o}function pA(t,e,r){let o=r.useMaps===!0,n=r.rejectDuplicateMapKeys===!0,s=o?void 0:{},a=o?new Map:void 0;for(let i=0;i<t.value;i++){let l=yn(e,r);if(l===xn){if(t.value===1/0)break;throw new Error(`${ce} got unexpected break to lengthed map`)}if(l===gn)throw new Error(`${ce} found map but not enough entries (got ${i} [no key], expected ${t.value})`);if(!o&&typeof l!="string")throw new Error(`${ce} non-string keys not supported (got ${typeof l})`);if(n&&(o&&a.has(l)||!o&&Object.hasOwn(s,l)))throw new Error(`${ce} found repeat map key "${l}"`);let f=yn(e,r);if(f===gn)throw new Error(`${ce} found map but not enough entries (got ${i} [no value], expected ${t.value})`);if(f===xn)throw new Error(`${ce} got unexpected break to map value`);o?a.set(l,f):l==="__proto__"?Object.defineProperty(s,l,{value:f,configurable:!0,enumerable:!0,writable:!0}):s[l]=f}return o?a:s}function*mA(t,e,r){let o=t.value>1&&r.rejectDuplicateMapKeys===!0?new Set:void 0;for(let n=0;n<t.value;n++){let s=yn(e,r);if(s===xn){if(t.value===1/0)break;throw new Error(`${ce} got unexpected break to lengthed map`)}if(s===gn)throw new Error(`${ce} found map but not enough entries (got ${n} [no key], expected ${t.value})`);if(o&&o.add(s).size!==n+1)throw new Error(`${ce} found repeat map key`);let a=yn(e,r);if(a===gn)throw new Error(`${ce} found map but not enough entries (got ${n} [no value], expected ${t.value})`);if(a===xn)throw new Error(`${ce} got unexpected break to map value`);yield[s,a]}}function hA(t,e){let r=function(){if(r._called)throw new Error(`${ce} tag decode() may only be called once`);r._called=!0;let o=yn(t,e);if(o===gn)throw new Error(`${ce} tag content missing`);if(o===xn)throw new Error(`${ce} got unexpected break in tag content`);return o};return r.entries=function(){if(r._called)throw new Error(`${ce} tag decode() may only be called once`);if(r._called=!0,t.done())throw new Error(`${ce} tag content missing`);let o=t.next();if(!I.equals(o.type,I.map))throw new Error(`${ce} entries() requires map content, got ${o.type.name}`);let n=[];for(let s of mA(o,t,e))n.push(s);return n},r._called=!1,r}function yn(t,e){if(t.done())return gn;let r=t.next();if(I.equals(r.type,I.break))return xn;if(r.type.terminal)return r.value;if(I.equals(r.type,I.array))return dA(r,t,e);if(I.equals(r.type,I.map))return pA(r,t,e);if(I.equals(r.type,I.tag)){if(e.tags&&typeof e.tags[r.value]=="function"){let o=hA(t,e),n=e.tags[r.value](o);if(!o._called)throw new Error(`${ce} tag decoder must call decode() or entries()`);return n}throw new Error(`${ce} tag not supported (${r.value})`)}throw new Error("unsupported")}function Hy(t,e){if(!(t instanceof Uint8Array))throw new Error(`${ce} data to decode must be a Uint8Array`);e=Object.assign({},cA,e);let r=Wx(t),o=e.tokenizer||new Jf(r,e),n=yn(o,e);if(n===gn)throw new Error(`${ce} did not find any content to decode`);if(n===xn)throw new Error(`${ce} got unexpected break`);return[n,t.subarray(o.pos())]}function xp(t,e){let[r,o]=Hy(t,e);if(o.length>0)throw new Error(`${ce} too many terminals, data makes no sense`);return r}var Qf=class t{constructor(e,r){if(typeof e!="number"||!Number.isInteger(e)||e<0)throw new TypeError("Tagged: tag must be a non-negative integer");this.tag=e,this.value=r}static decoder(e){return r=>new t(e,r())}static preserve(...e){let r={};for(let o of e)r[o]=t.decoder(o);return r}};Object.defineProperty(Qf.prototype,Symbol.toStringTag,{value:"Tagged"});var eu=class{constructor(e){this.value=e}value},xA=({value:t})=>new oe(I.float,Number.isNaN(t)?NaN:t);function Fo(t){return Uint8Array.from(gp(t,{float64:!0,typeEncoders:{Object:xA}}))}function Do(t){return qy(xp(t,{allowIndefinite:!1,allowUndefined:!1,useMaps:!0}))}function qy(t){if(t instanceof Map)throw new Error("programs use no maps");return Array.isArray(t)?t.map(qy):t}function yA(t){let e=0;if(t.length!==80)throw new Error("grainLFRS: wrong state length, should be 80 bits");let r=()=>{let o=s=>t[(e+s)%80],n=o(62)^o(51)^o(38)^o(23)^o(13)^o(0);return t[e]=n,e=++e%80,!!n};for(let o=0;o<160;o++)r();return()=>{for(;;){let o=r(),n=r();if(o)return n}}}function yp(t){gr(t,{},{},"opts");let e=Ee(t,"Fp");Uo(e),gr(t,{t:"number",roundsFull:"number",roundsPartial:"number"},{isSboxInverse:"boolean"});for(let o of["t","roundsFull","roundsPartial"])if(go(t[o],o),t[o]<1)throw new RangeError("invalid number "+o);let r=t.roundsFull;if(r&1)throw new Error("roundsFull is not even"+r)}function bA(t){yp(t);let e=Ee(t,"Fp"),r=Oi(e.ORDER),o=Array(80).fill(1),n=0,s=(f,c)=>{for(let u=c-1;u>=0;u--)o[n++]=Number(zg(f,u))},a=BigInt(0),i=BigInt(1);s(i,2),s(Ee(t,"isSboxInverse")?i:a,4),s(BigInt(r),12),s(BigInt(t.t),12),s(BigInt(t.roundsFull),10),s(BigInt(t.roundsPartial),10);let l=yA(o);return(f,c)=>{let u=[];for(let p=0;p<f;p++)for(;;){let d=a;for(let g=0;g<r;g++)d<<=i,l()&&(d|=i);if(!(c&&d>=e.ORDER)){u.push(e.create(d));break}}return u}}function jy(t,e=0){yp(t);let{t:r,roundsFull:o,roundsPartial:n}=t,s=Ee(t,"Fp");go(e,"skipMDS");let a=o+n,i=bA(t),l=[];for(let p=0;p<a;p++)l.push(i(r,!0));if(e>0)for(let p=0;p<e;p++)i(2*r,!1);let f=i(r,!1),c=i(r,!1),u=[];for(let p=0;p<r;p++){let d=[];for(let g=0;g<r;g++){let w=s.add(f[p],c[g]);if(s.is0(w))throw new Error(`Error generating MDS matrix: xs[${p}] + ys[${g}] resulted in zero.`);d.push(w)}u.push(pa(s,d,!0))}return{roundConstants:l,mds:u}}function wA(t){yp(t);let e=Ee(t,"Fp"),r=Ee(t,"mds"),o=Ee(t,"reversePartialPowIdx"),n=Ee(t,"roundConstants"),s=Ee(t,"isSboxInverse"),a=Ee(t,"sboxPower"),{roundsFull:i,roundsPartial:l,t:f}=t;if(s)throw new RangeError("isSboxInverse is not supported by poseidon permutation");if(as(r,"opts.mds"),r.length!==f)throw new Error("Poseidon: invalid MDS matrix");let c=r.map((y,S)=>{if(as(y,"opts.mds["+S+"]"),y.length!==f)throw new Error('"opts.mds['+S+']" expected length '+f+", got "+y.length);return y.map((b,A)=>{if(typeof b!="bigint")throw new Error('"opts.mds['+S+"]["+A+']" expected bigint, got type='+typeof b);return e.create(b)})});if(o!==void 0&&typeof o!="boolean")throw new Error("invalid param reversePartialPowIdx="+o);if(i&1)throw new Error("roundsFull is not even"+i);let u=i+l;if(!Array.isArray(n)||n.length!==u)throw new Error("Poseidon: invalid round constants");let p=n.map(y=>{if(!Array.isArray(y)||y.length!==f)throw new Error("invalid round constants");return y.map(S=>{if(typeof S!="bigint"||!e.isValid(S))throw new Error("invalid round constant");return e.create(S)})}),d=y=>Object.freeze(y.map(S=>Object.freeze(S)));if(!a||![3,5,7,17].includes(a))throw new Error("invalid sboxPower");let g=BigInt(a),w=y=>ax(e,y,g);return a===3?w=y=>e.mul(e.sqrN(y),y):a===5&&(w=y=>e.mul(e.sqrN(e.sqrN(y)),y)),Object.freeze({...t,Fp:e,sboxPower:a,rounds:u,sboxFn:w,roundConstants:d(p),mds:d(c)})}function $y(t){let e=wA(t),{Fp:r,mds:o,roundConstants:n,rounds:s,roundsPartial:a,sboxFn:i,t:l}=e,f=e.roundsFull/2,c=Ee(e,"reversePartialPowIdx")?l-1:0,u=(d,g,w)=>{let y=n[w];return g?d=d.map((S,b)=>i(r.add(S,y[b]))):(d=d.map((S,b)=>r.add(S,y[b])),d[c]=i(d[c])),d=o.map(S=>r.create(S.reduce((b,A,_)=>r.addN(b,r.mulN(A,d[_])),r.ZERO))),d},p=function(g){if(!Array.isArray(g)||g.length!==l)throw new Error("invalid values, expected array of bigints with length "+l);g=g.slice();for(let y=0;y<g.length;y++){let S=g[y];if(typeof S!="bigint")throw new TypeError('"values['+y+']" expected bigint, got type='+typeof S);g[y]=r.create(S)}let w=0;for(let y=0;y<f;y++)g=u(g,!0,w++);for(let y=0;y<a;y++)g=u(g,!1,w++);for(let y=0;y<f;y++)g=u(g,!0,w++);if(w!==s)throw new Error("invalid number of rounds");return g};return Object.defineProperty(p,"roundConstants",{value:n,enumerable:!0}),p}var Vi=new Int32Array(8),bp=class{canXOF=!1;finished=!1;length=0;pos=0;destroyed=!1;buffer;view;salt;blockLen;outputLen;lengthFlag;counterLen;constants;constructor(e,r,o,n,s,a,i={}){i=os({},i,"opts",["salt"]);let{salt:l}=i;if(this.blockLen=e,this.outputLen=r,this.lengthFlag=o,this.counterLen=n,this.buffer=new Uint8Array(e),this.view=po(this.buffer),l!==void 0){let f=l;ot(f,4*s,"salt");let c=this.salt=new Int32Array(s),u=po(f);this.constants=a.slice();for(let p=0,d=0;p<c.length;p++,d+=4)c[p]=u.getInt32(d,!1),this.constants[p]^=c[p]}else this.salt=Vi,this.constants=a}update(e){$t(this),ot(e);let{view:r,buffer:o,blockLen:n}=this,s=e.length,a;for(let i=0;i<s;){let l=Math.min(n-this.pos,s-i);if(l===n){for(a||(a=po(e));n<=s-i;i+=n)this.length+=n,this.compress(a,i);continue}o.set(i===0&&l===s?e:e.subarray(i,i+l),this.pos),this.pos+=l,i+=l,this.pos===n&&(this.length+=n,this.compress(r,0,!0),this.pos=0)}return this}destroy(){this.destroyed=!0,Be(this.buffer),this.length=0,this.pos=0,this.salt!==Vi&&Be(this.salt,this.constants)}_cloneIntoMeta(e){let{buffer:r,length:o,finished:n,destroyed:s,constants:a,salt:i,pos:l}=this;return l?e.buffer.set(r):(e.destroyed||!e.finished&&(e.length||e.pos))&&Be(e.buffer),i===Vi?(e.constants=a,e.salt=Vi):e.salt===Vi?(e.constants=a.slice(),e.salt=i.slice()):(e.constants.set(a),e.salt.set(i)),e.destroyed=s,e.finished=n,e.length=o,e.pos=l,e}clone(){return this._cloneInto()}digestInto(e){$t(this),co(e,this),this.finished=!0;let{buffer:r,blockLen:o,counterLen:n,lengthFlag:s,view:a}=this;r.fill(0,this.pos);let i=(this.length+this.pos)*8,l=o-n-1;r[this.pos]|=128,this.length+=this.pos,this.pos>l&&(this.compress(a,0),Be(r),this.pos=0),r[l]|=s,wf(a,o-8,i,!1),this.compress(a,0,this.pos!==0),Be(r);let f=e===r?a:po(e),c=this.get();for(let u=0;u<this.outputLen/4;++u)f.setUint32(u*4,c[u])}digest(){let{buffer:e,outputLen:r}=this;this.digestInto(e);let o=e.slice(0,r);return this.destroy(),o}},kA=Int32Array.from([608135816,2242054355,320440878,57701188,2752067618,698298832,137296536,3964562569,1160258022,953160567,3193202383,887688300,3232508343,3380367581,1065670069,3041331479]),wp=(()=>{let t=new Int32Array(32);return t.set(kA),t.set([2450970073,2306472731,3509652390,2564797868,805139163,3491422135,3101798381,1780907670,3128725573,4046225305,614570311,3012652279,134345442,2240740374,1667834072,1901547113],16),t})();var _A=Int32Array.from(Ei);var SA=new Int32Array(32),vA=(()=>{let t=new Uint8Array(256);for(let e=0;e<256;e++)t[e]=Mf[e]<<1;return t})(),AA=(()=>{let t=new Int32Array(512);for(let e=0;e<256;e++)t[2*e]=wp[2*Mf[e^1]],t[2*e+1]=wp[2*Mf[e^1]+1];return t})(),kp=class extends bp{S;constructor(e,r,o,n={}){super(128,e,o,16,8,wp,n),this.S=r.slice()}get(){return this.S}_cloneInto(e){return(e||=new this.constructor).S.set(this.S),this._cloneIntoMeta(e)}destroy(){super.destroy(),Be(this.S)}compress(e,r,o=!0){let n=SA,s=this.S;for(let me=0;me<32;me++)n[me]=e.getInt32(r+4*me,!1);let a=s[0],i=s[1],l=s[2],f=s[3],c=s[4],u=s[5],p=s[6],d=s[7],g=s[8],w=s[9],y=s[10],S=s[11],b=s[12],A=s[13],_=s[14],T=s[15],E=this.constants,O=E[0],P=E[1],W=E[2],q=E[3],L=E[4],$=E[5],F=E[6],H=E[7],z=E[8],j=E[9],N=E[10],Q=E[11],Z=E[12],te=E[13],se=E[14],re=E[15];if(o){let me=this.length*8,xe=me/4294967296|0,lr=me|0;z^=xe,j^=lr,N^=xe,Q^=lr}let G=0,R=0,C=0,Y=0,D=vA,ye=AA;for(let me=0,xe=0;me<256;me+=16,xe+=32)Y=D[me],C=i+w|0,R=+(C>>>0<i>>>0),G=n[Y+1]^ye[xe+1],i=C+G|0,R=R+ +(i>>>0<C>>>0)|0,a=((a+g|0)+(n[Y]^ye[xe])|0)+R|0,R=z^a,z=j^i,j=R,C=P+j|0,O=(O+z|0)+ +(C>>>0<P>>>0)|0,P=C,R=g^O,C=w^P,g=R>>>25|C<<7,w=C>>>25|R<<7,Y=D[me+1],C=i+w|0,R=+(C>>>0<i>>>0),G=n[Y+1]^ye[xe+2+1],i=C+G|0,R=R+ +(i>>>0<C>>>0)|0,a=((a+g|0)+(n[Y]^ye[xe+2])|0)+R|0,R=z^a,C=j^i,z=R>>>16|C<<16,j=C>>>16|R<<16,C=P+j|0,O=(O+z|0)+ +(C>>>0<P>>>0)|0,P=C,R=g^O,C=w^P,g=R>>>11|C<<21,w=C>>>11|R<<21,Y=D[me+2],C=f+S|0,R=+(C>>>0<f>>>0),G=n[Y+1]^ye[xe+4+1],f=C+G|0,R=R+ +(f>>>0<C>>>0)|0,l=((l+y|0)+(n[Y]^ye[xe+4])|0)+R|0,R=N^l,N=Q^f,Q=R,C=q+Q|0,W=(W+N|0)+ +(C>>>0<q>>>0)|0,q=C,R=y^W,C=S^q,y=R>>>25|C<<7,S=C>>>25|R<<7,Y=D[me+3],C=f+S|0,R=+(C>>>0<f>>>0),G=n[Y+1]^ye[xe+6+1],f=C+G|0,R=R+ +(f>>>0<C>>>0)|0,l=((l+y|0)+(n[Y]^ye[xe+6])|0)+R|0,R=N^l,C=Q^f,N=R>>>16|C<<16,Q=C>>>16|R<<16,C=q+Q|0,W=(W+N|0)+ +(C>>>0<q>>>0)|0,q=C,R=y^W,C=S^q,y=R>>>11|C<<21,S=C>>>11|R<<21,Y=D[me+4],C=u+A|0,R=+(C>>>0<u>>>0),G=n[Y+1]^ye[xe+8+1],u=C+G|0,R=R+ +(u>>>0<C>>>0)|0,c=((c+b|0)+(n[Y]^ye[xe+8])|0)+R|0,R=Z^c,Z=te^u,te=R,C=$+te|0,L=(L+Z|0)+ +(C>>>0<$>>>0)|0,$=C,R=b^L,C=A^$,b=R>>>25|C<<7,A=C>>>25|R<<7,Y=D[me+5],C=u+A|0,R=+(C>>>0<u>>>0),G=n[Y+1]^ye[xe+10+1],u=C+G|0,R=R+ +(u>>>0<C>>>0)|0,c=((c+b|0)+(n[Y]^ye[xe+10])|0)+R|0,R=Z^c,C=te^u,Z=R>>>16|C<<16,te=C>>>16|R<<16,C=$+te|0,L=(L+Z|0)+ +(C>>>0<$>>>0)|0,$=C,R=b^L,C=A^$,b=R>>>11|C<<21,A=C>>>11|R<<21,Y=D[me+6],C=d+T|0,R=+(C>>>0<d>>>0),G=n[Y+1]^ye[xe+12+1],d=C+G|0,R=R+ +(d>>>0<C>>>0)|0,p=((p+_|0)+(n[Y]^ye[xe+12])|0)+R|0,R=se^p,se=re^d,re=R,C=H+re|0,F=(F+se|0)+ +(C>>>0<H>>>0)|0,H=C,R=_^F,C=T^H,_=R>>>25|C<<7,T=C>>>25|R<<7,Y=D[me+7],C=d+T|0,R=+(C>>>0<d>>>0),G=n[Y+1]^ye[xe+14+1],d=C+G|0,R=R+ +(d>>>0<C>>>0)|0,p=((p+_|0)+(n[Y]^ye[xe+14])|0)+R|0,R=se^p,C=re^d,se=R>>>16|C<<16,re=C>>>16|R<<16,C=H+re|0,F=(F+se|0)+ +(C>>>0<H>>>0)|0,H=C,R=_^F,C=T^H,_=R>>>11|C<<21,T=C>>>11|R<<21,Y=D[me+8],C=i+S|0,R=+(C>>>0<i>>>0),G=n[Y+1]^ye[xe+16+1],i=C+G|0,R=R+ +(i>>>0<C>>>0)|0,a=((a+y|0)+(n[Y]^ye[xe+16])|0)+R|0,R=se^a,se=re^i,re=R,C=$+re|0,L=(L+se|0)+ +(C>>>0<$>>>0)|0,$=C,R=y^L,C=S^$,y=R>>>25|C<<7,S=C>>>25|R<<7,Y=D[me+9],C=i+S|0,R=+(C>>>0<i>>>0),G=n[Y+1]^ye[xe+18+1],i=C+G|0,R=R+ +(i>>>0<C>>>0)|0,a=((a+y|0)+(n[Y]^ye[xe+18])|0)+R|0,R=se^a,C=re^i,se=R>>>16|C<<16,re=C>>>16|R<<16,C=$+re|0,L=(L+se|0)+ +(C>>>0<$>>>0)|0,$=C,R=y^L,C=S^$,y=R>>>11|C<<21,S=C>>>11|R<<21,Y=D[me+10],C=f+A|0,R=+(C>>>0<f>>>0),G=n[Y+1]^ye[xe+20+1],f=C+G|0,R=R+ +(f>>>0<C>>>0)|0,l=((l+b|0)+(n[Y]^ye[xe+20])|0)+R|0,R=z^l,z=j^f,j=R,C=H+j|0,F=(F+z|0)+ +(C>>>0<H>>>0)|0,H=C,R=b^F,C=A^H,b=R>>>25|C<<7,A=C>>>25|R<<7,Y=D[me+11],C=f+A|0,R=+(C>>>0<f>>>0),G=n[Y+1]^ye[xe+22+1],f=C+G|0,R=R+ +(f>>>0<C>>>0)|0,l=((l+b|0)+(n[Y]^ye[xe+22])|0)+R|0,R=z^l,C=j^f,z=R>>>16|C<<16,j=C>>>16|R<<16,C=H+j|0,F=(F+z|0)+ +(C>>>0<H>>>0)|0,H=C,R=b^F,C=A^H,b=R>>>11|C<<21,A=C>>>11|R<<21,Y=D[me+12],C=u+T|0,R=+(C>>>0<u>>>0),G=n[Y+1]^ye[xe+24+1],u=C+G|0,R=R+ +(u>>>0<C>>>0)|0,c=((c+_|0)+(n[Y]^ye[xe+24])|0)+R|0,R=N^c,N=Q^u,Q=R,C=P+Q|0,O=(O+N|0)+ +(C>>>0<P>>>0)|0,P=C,R=_^O,C=T^P,_=R>>>25|C<<7,T=C>>>25|R<<7,Y=D[me+13],C=u+T|0,R=+(C>>>0<u>>>0),G=n[Y+1]^ye[xe+26+1],u=C+G|0,R=R+ +(u>>>0<C>>>0)|0,c=((c+_|0)+(n[Y]^ye[xe+26])|0)+R|0,R=N^c,C=Q^u,N=R>>>16|C<<16,Q=C>>>16|R<<16,C=P+Q|0,O=(O+N|0)+ +(C>>>0<P>>>0)|0,P=C,R=_^O,C=T^P,_=R>>>11|C<<21,T=C>>>11|R<<21,Y=D[me+14],C=d+w|0,R=+(C>>>0<d>>>0),G=n[Y+1]^ye[xe+28+1],d=C+G|0,R=R+ +(d>>>0<C>>>0)|0,p=((p+g|0)+(n[Y]^ye[xe+28])|0)+R|0,R=Z^p,Z=te^d,te=R,C=q+te|0,W=(W+Z|0)+ +(C>>>0<q>>>0)|0,q=C,R=g^W,C=w^q,g=R>>>25|C<<7,w=C>>>25|R<<7,Y=D[me+15],C=d+w|0,R=+(C>>>0<d>>>0),G=n[Y+1]^ye[xe+30+1],d=C+G|0,R=R+ +(d>>>0<C>>>0)|0,p=((p+g|0)+(n[Y]^ye[xe+30])|0)+R|0,R=Z^p,C=te^d,Z=R>>>16|C<<16,te=C>>>16|R<<16,C=q+te|0,W=(W+Z|0)+ +(C>>>0<q>>>0)|0,q=C,R=g^W,C=w^q,g=R>>>11|C<<21,w=C>>>11|R<<21;for(let me=0;me<32;me++)n[me]=0;let Oe=this.salt;s[0]^=a^O^Oe[0],s[1]^=i^P^Oe[1],s[2]^=l^W^Oe[2],s[3]^=f^q^Oe[3],s[4]^=c^L^Oe[4],s[5]^=u^$^Oe[5],s[6]^=p^F^Oe[6],s[7]^=d^H^Oe[7],s[8]^=g^z^Oe[0],s[9]^=w^j^Oe[1],s[10]^=y^N^Oe[2],s[11]^=S^Q^Oe[3],s[12]^=b^Z^Oe[4],s[13]^=A^te^Oe[5],s[14]^=_^se^Oe[6],s[15]^=T^re^Oe[7]}};var _p=class extends kp{constructor(e={}){super(64,_A,1,e)}};var Wy=ns(t=>new _p(t));var tu=class{oHash;iHash;blockLen;outputLen;canXOF=!1;finished=!1;destroyed=!1;constructor(e,r){if(Cg(e),ot(r,void 0,"key"),this.iHash=e.create(),typeof this.iHash.update!="function")throw new Error("expected Hash instance");this.blockLen=this.iHash.blockLen,this.outputLen=this.iHash.outputLen;let o=this.blockLen,n=new Uint8Array(o),s,a;try{if(r.length>o){let i=e.create();try{s=new Uint8Array(nn(i.outputLen)),i.update(r).digestInto(s)}finally{i.destroy()}}n.set(s??r);for(let i=0;i<n.length;i++)n[i]^=54;this.iHash.update(n),this.oHash=a=e.create();for(let i=0;i<n.length;i++)n[i]^=106;a.update(n)}catch(i){throw this.iHash.destroy(),a?.destroy(),i}finally{Be(n),s&&Be(s)}}update(e){return $t(this),this.iHash.update(e),this}digestInto(e){$t(this),co(e,this),this.finished=!0;let r=e.subarray(0,this.outputLen);this.iHash.digestInto(r),this.oHash.update(r),this.oHash.digestInto(r),this.destroy()}digest(){return $t(this),xf(this)}_cloneInto(e){let r=e;e||=Object.create(Object.getPrototypeOf(this),{});let{oHash:o,iHash:n,finished:s,destroyed:a,blockLen:i,outputLen:l,canXOF:f}=this;return e=e,e.finished=s,e.destroyed=a,e.blockLen=i,e.outputLen=l,e.canXOF=f,e.oHash=o._cloneInto(r?.oHash),e.iHash=n._cloneInto(r?.iHash),e}clone(){return this._cloneInto()}destroy(){this.destroyed=!0,this.oHash.destroy(),this.iHash.destroy()}},Gi=(()=>{let t=((e,r,o)=>Ld(new tu(e,r),o));return t.create=(e,r)=>new tu(e,r),t})();var TA={p:BigInt("0x30644e72e131a029b85045b68181585d2833e84879b9709143e1f593f0000001"),n:BigInt("0x060c89ce5c263405370a08b6d0302b0bab3eedb83920ee0a677297dc392126f1"),h:BigInt(8),a:BigInt("168700"),d:BigInt("168696"),Gx:BigInt("0xbb77a6ad63e739b4eacb2e09d6277c12ab8d8010534e0b62893f3f6bb957051"),Gy:BigInt("0x25797203f7a0b24925572e1cd16bf9edfce0051fb9e133774b3c257a872d7d8b")},ru=Rf(Bf(TA),Wy);var EA=[56,57,56,60,60,63,64,63,60,66,60,65],Vy=new Map;function Ta(t){let e=Vy.get(t.length);if(!e){let r=EA[t.length-1],o={Fp:ru.Point.Fp,t:t.length+1,roundsFull:8,roundsPartial:r,sboxPower:5};e=$y({...o,...jy(o)}),Vy.set(t.length,e)}return e([0n,...t])[0]}var zi=t=>[St(t.subarray(0,16)),St(t.subarray(16))];function vp(t){let e=BigInt(t.length);for(let r=0;r<t.length;r+=11)e=Ta([e,...t.slice(r,r+11)]);return e}function Gy(t,e){let r=e.map(o=>Sp(o.subarray(32,64)));return vp([...zi(t),...r.flatMap(({x:o,y:n})=>[o,n])])}function zy(t,e,r){let{BASE:o,Fn:n}=ru.Point;try{let[s,a]=[Sp(t.subarray(0,32)),Sp(r)],i=n.create(Ta([s.x,s.y,a.x,a.y,e])),l=o.multiplyUnsafe(Lr(t.subarray(32)));return!a.isSmallOrder()&&l.equals(s.add(a.clearCofactor().multiplyUnsafe(i)))}catch{return!1}}function Sp(t){let{Point:e}=ru,r=e.fromBytes(t),[o,n]=[r.x>e.Fp.ORDER/2n,t[31]>=128];return o===n?r:r.negate()}function ms(t,e){let r=new Map;return(...o)=>{let n="";for(let a of o)n+=String.fromCharCode(a.length)+Reflect.apply(String.fromCharCode,null,a);let s=r.get(n);return s!==void 0||(r.size>=t&&r.clear(),r.set(n,s=e(...o))),s}}function X(t,e){if(!t)throw new M("bad_proof",e)}function Ki(t,e,r){try{return r()}catch(o){throw new M(t,`${e}: ${o instanceof M?o.message:"it is malformed"}`)}}var hs=t=>typeof t=="string"&&t.length%2===0&&!/[^0-9a-f]/i.test(t);function qe(t,e){return X(hs(t),"it is not in hex"),X(e===void 0||t.length===2*e,"a field has the wrong length"),Re(t)}function wo(t,e){let r=new Ve(t),[o,n]=[String.fromCharCode(...r.take(4)),r.number(1)];return X(o===e&&n>0,"its first bytes are wrong"),ap("it",n,"bad_proof"),t.subarray(r.at)}var Ve=class{constructor(e){this.bytes=e}bytes;at=0;take(e){return this.at+=e,X(this.at<=this.bytes.length,"it is cut short"),this.bytes.subarray(this.at-e,this.at)}number(e){return this.take(e).reduceRight((r,o)=>256*r+o,0)}flag(){let e=this.number(1);return X(e<=1,"a flag is malformed"),e===1}u64(){return Lr(this.take(8))}sized(e){let r=this.number(4);return X(r<=e,"a field is too long"),Uint8Array.from(this.take(r))}list(e,r){let o=this.number(4);return X(o<=e,"a list is too long"),Array.from({length:o},r)}since(e){return this.bytes.subarray(e,this.at)}get isAtEnd(){return this.at===this.bytes.length}end(){X(this.isAtEnd,"it has more than it should")}};var No=27,bn=256,Ap=192,Xi=9,CA=64,$e=(t,e)=>Number(St(t)*3n**BigInt(e)>>256n),su=(t,e)=>e===0?"root":[...t.toString(3).padStart(e,"0")].join("."),Yi=(t,e,r)=>un.verify(t,e,r,{zip215:!0})&&!un.Point.fromBytes(r,!0).isSmallOrder(),PA=ms(256,(t,e,r)=>Yi(t,e,r));function Ho(t){let e=t.at,[r,o]=[t.take(9),t.u64()];t.take(32);let[n,s]=[t.take(32),t.u64()];t.take(40);let a=t.u64();t.take(9);let[i,l]=[St(t.take(32)),St(t.take(32))];t.take(2);let f=r[4];X(t.take(32).every(u=>u===0)&&t.number(4)===f,"a header is malformed");let c=Array.from({length:f},()=>t.take(80));return t.take(32),{digest:Ae("smt 2026-11-20 snapshot header",t.since(e)),home:r,epoch:o,timeUs:a,stateRoot:n,supply:s,committee:i,next:l,levels:c}}function OA(t){let{digest:e,epoch:r,timeUs:o,supply:n,committee:s,next:a,levels:i}=t,l=new Ve(t.home),[f,c,u]=[4,1,4].map(d=>BigInt(l.number(d))),p=Array.from({length:Xi},(d,g)=>i.at(-1-g)).flatMap(d=>[0,16,40,56].map(g=>d?Lr(d.subarray(g,g+16)):0n));return Ta([St(We("smt header")),f<<40n|c<<32n|u,r,o,n,s,a,...zi(e),vp(p)])}var Tp=t=>t.list(No,()=>({replica:t.number(1),signature:t.take(64),jub:t.take(64)}));function ko(t){let e=t.at,r=Ho(t),o=Tp(t),n=t.list(No,()=>t.take(Ap));return{bytes:t.since(e),header:r,signatures:o,members:n}}var ou=class t{constructor(e,r,o=0n,n){this.home=e;this.members=r;this.since=o;this.appointment=n;this.digest=Ae("smt 2026-11-20 committee",he(e,Se(8,o),Se(4,r.length),...r))}home;members;since;appointment;digest;#e;#t=new Set;get element(){return this.#e??=Gy(this.digest,this.members)}get quorum(){let e=this.members.length;return e===3?2:Math.floor(2*e/3)+1}checkQuorum(e,r){X(e.length===this.quorum,"not a quorum has signed"),e.forEach(({replica:o,signature:n},s)=>{let a=this.members[o];X(a&&o>(e[s-1]?.replica??-1),"its signers are out of order"),X(PA(n,r(s),a.subarray(0,32)),`replica ${o} has not signed`)})}checkHeader(e,r){X(e.epoch>0n,"no committee signs the header of the genesis"),this.checkQuorum(r,()=>e.digest);let o=r.flatMap(({signature:a,jub:i})=>[a,i]),n=le(he(e.digest,...o));if(this.#t.has(n))return;let s=OA(e);for(let{replica:a,jub:i}of r){let l=this.members[a].subarray(32,64);X(zy(i,s,l),`replica ${a} has not signed for the circuits`)}this.#t.size>=CA&&this.#t.clear(),this.#t.add(n)}owns({home:e,epoch:r,committee:o}){return we(e,this.home)&&r>=this.since&&o===this.element}successor(e){let{header:r,signatures:o,members:n}=e;X(this.owns(r),"a hand-over closes another committee"),this.checkHeader(r,o);let s=this.members.length;X(n.length===s,"a hand-over changes the number of seats");let a=n.flatMap((c,u)=>we(c,this.members[u])?[]:[u]),i=s>3||o.every(({replica:c})=>c!==a[0]);X(a.length===1&&i,"a hand-over does not replace one seat by the others' will");let l=c=>new Set(n.map(u=>le(u.subarray(c,c+32)))).size===s;X(l(0)&&l(32),"two seats share a key");let f=new t(this.home,n,r.epoch+1n,e);return X(f.element===r.next,"a hand-over has other members than its header names"),f}},nu=class{#e;constructor(e){this.#e=[e]}get newest(){return this.#e.at(-1)}get handOvers(){return this.#e.flatMap(({appointment:e})=>e??[])}follow(e){let r=this.#e.slice(0,1),o=!0;for(let n of e){let s=o?this.#e[r.length]:void 0,a=s&&we(s.appointment.bytes,n.bytes)?s:r.at(-1).successor(n);s?o=we(s.digest,a.digest):o&&this.#e.push(a),r.push(a)}return r}at(e){return this.#e.findLast(({since:r})=>r<=e)}certify(e,r){let o=this.at(e.epoch),n=this.#e[this.#e.indexOf(o)+1]?.appointment?.header;X(!n||we(n.digest,e.digest),"it is signed by a committee that has closed since"),X(o.owns(e),"it is of another committee"),o.checkHeader(e,r)}};var BA=["closed","aborted","wrong_network","forbidden"],nr=(t,...e)=>t instanceof M&&t.is(...e);function Tt(t){throw t instanceof M?ca(t)?new M("unproven",`the endpoint says ${t.kind}: ${t.message}`,!0,{...t.details,cause:t.kind}):t.retryable||t.is(...BA)?t:He(t.message):t}var Ea=(t,e)=>new M("unsettled",e,!0,{cause:t});function Zi(t,e,r){if(!r(t?.[e]))throw He(`it has no valid \`${e}\``);return t[e]}var Ky=t=>typeof t=="string",dt=(t,e)=>Zi(t,e,Ky),Ji=(t,e)=>Zi(t,e,r=>typeof r=="number"&&r===r>>>0),Ge=(t,e)=>BigInt(Zi(t,e,r=>Ky(r)&&/^\d{1,20}$/.test(r)&&BigInt(r)<2n**64n)),Dr=(t,e)=>t?.[e]instanceof Uint8Array?t[e]:Re(Zi(t,e,hs)),gs=(t,e)=>Zi(t,e,r=>r===void 0||Array.isArray(r))??[];var RA=/^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/i;function au(t,e=mo(10)){let r=Re(t.toString(16).padStart(12,"0")),o=he(r,e.subarray(0,10));return o[6]=112|o[6]&15,o[8]=128|o[8]&63,Ep(o)}function qo(t){if(typeof t=="string"&&RA.test(t))return t.toLowerCase();let e="a request id is a UUID of version 7: make one with `newId()`";throw new M("invalid_terms",e).copy({final:!0})}var Ep=t=>le(t).replace(/(.{8})(.{4})(.{4})(.{4})/,"$1-$2-$3-$4-"),Ca=t=>Re(t.replaceAll("-","")),jo=t=>parseInt(t.replace("-","").slice(0,12),16);function wn(t,{id:e,isSigned:r}){let o={...t.details,...e&&{request_id:e},signed:r};return t.copy({details:o})}var[Cp,MA]=[0,1],Pp=16,Xy=1n<<63n,Yy=262144,LA=Yy+5,Zy=t=>new DataView(t.buffer,t.byteOffset,t.length);function Jy(t){if(t.length<Pp||t.length>Pp+LA)return;let e=Zy(t),r=e.getBigUint64(0);return{subscription:String(r%Xy),ordinal:String(e.getBigUint64(8)),patch:t.subarray(Pp),more:r>=Xy}}function Qy(t,e){let[r,o]=[Zy(e),[]],n=0;for(let a=0;a<e.length;){let[i,l]=[e[a],r.getUint32(a+1)],[f,c,u]=i===Cp?[t,l,r.getUint32(a+5)]:[e,a+5,l];if(i!==Cp&&i!==MA||c+u>f.length||n+u>Yy)throw new RangeError("malformed patch");o.push([f.subarray(c,c+u),n]),n+=u,a+=i===Cp?9:5+u}let s=new Uint8Array(n);for(let[a,i]of o)s.set(a,i);return s}var iu=class{#e=0;#t=-1/0;take(){return Date.now()-this.#t>2e4&&(this.#e=0),this.#t=Date.now(),this.#e++<2}},lu=class{stalled=new iu;slow=new iu},Qi=class{#e;#t=0;#r=0;#n=0;#o=!1;#s;#a=1e3;#f=0;constructor(e){this.#e=e}sent(e,r,o){let n=Math.min(Math.floor(o/8192),32);if(this.#n=Math.max(this.#n,this.#t+n*250),this.#o||=e!=="smt_nodeInfo",r?.timeout_ms>1e4)return 1/0;let s=["snapshotted","credited"].includes(r?.wait)||["smt_getOutcome","smt_getEpochs"].includes(e);return this.#n+2e3+(s?2*this.#a:0)}observe({epoch:e,epoch_ms:r}){typeof r=="number"&&(this.#f=e===this.#s?this.#f+1e3:0,this.#s=e,this.#a=r)}tick(e,r){this.#t+=250;let o=i=>e.some(({method:l})=>l===i);if(!(e.length>0||r||this.#o)||o("smt_faucet"))return"wait";let n=e.filter(({due:i})=>this.#t>i).map(({method:i})=>i),s=n.includes("smt_nodeInfo")||this.#f>=this.#a+2e3,a=s?this.#e.stalled:this.#e.slow;return(s||n.length>0)&&a.take()?"leave":o("smt_nodeInfo")||this.#t<this.#r+1e3?"wait":(this.#r=this.#t,this.#o=!1,"probe")}};var eb=5e3,FA=1e4,DA=15e3,Bp=2e3,NA=500,HA=16<<20,Nr=()=>new M("closed","the connection is closed"),tb=t=>new M("forbidden",`this page is refused: ${t}`),fu=class{genesis;generation=0;isClosed=!1;observers=new Set;#e;#t;#r;#n=new Map;#o=new Set;#s=new Map;#a;#f=new lu;#i=new Qi(this.#f);#c;#u;#l;#d=0;#g=0;#p;constructor(e,r,o,n){this.#e=e,this.#t=r,this.genesis=o,this.#r=n,this.#_()}get endpoints(){return this.#e.length}get isOpen(){return this.#l!==void 0}get host(){return new URL(this.#m).hostname}expect(e){if(this.isClosed)throw Nr();if(e!==this.generation)throw new M("disconnected","the connection was lost",!0)}request(e,r,o,n,s){if(this.isClosed)return n(Nr()),()=>{};let[a,i]=this.#A(e,r,o,n,s);return this.isOpen&&this.#k(i),()=>{i.isSent||this.#y(a)}}until(e,r){let o,n=new Promise((s,a)=>{Promise.resolve(e).then(s,a),this.#o.add(o=a),this.isClosed&&a(Nr())});return r.race(n).finally(()=>this.#o.delete(o))}unreachable(){for(let e of this.#s.values())return e;return this.#a?new M("unreachable",`an endpoint has API version ${this.#a}, but this release speaks version 1: install a newer release`,!0):new M("unreachable",`no node answers at ${this.#e.map(e=>new URL(e).origin).join(", ")}`,!0)}leave(e){this.#l===void 0||this.#e.length===1||(e.is("bad_reply")||Date.now()-this.#l>NA)&&this.#h(e.message)}close(){this.isClosed=!0,clearTimeout(this.#p),this.#w(Nr(),()=>!0);for(let e of this.#o)e(Nr());this.#h("it was closed");for(let e of this.observers)e()}get#m(){return this.#e[this.generation%this.#e.length]}#x(e,r){clearTimeout(this.#p),this.isClosed||(this.#p=setTimeout(r,e))}#_(){let e;try{e=new this.#t(...$A(this.#m))}catch{let n=this.#m;return globalThis.location?.protocol==="https:"&&setTimeout(()=>this.#b(n,tb("a page with TLS needs a wss:// endpoint"))),this.#S()}this.#u=e,this.#i=new Qi(this.#f),this.endpoints>1&&(this.#c=setInterval(()=>this.#E(),250)),e.binaryType="arraybuffer";let r=n=>s=>e===this.#u&&n(s),o=r(n=>this.#h(n instanceof M?n.message:"the socket has failed"));this.#x(eb,()=>o(void 0)),e.onopen=r(()=>this.#k(this.#A("smt_nodeInfo",{},n=>this.#C(n),o)[1])),e.onmessage=r(({data:n})=>this.#O(n)),e.onclose=o,e.onerror=r(n=>{this.isOpen||this.#T(this.#m),o(n)})}async#T(e){if(!globalThis.location)return;let r=AbortSignal.timeout(eb),o=await fetch(e.replace(/^ws/,"http"),{method:"POST",signal:r}).then(async n=>n.status===403&&M.from((await n.json()).error)).catch(()=>{});o&&o.is("forbidden")&&this.#b(e,tb(o.message))}#E(){let e=[...this.#n.values()].filter(({isSent:a})=>a),o=!this.isOpen&&e.length===0?[{method:"smt_nodeInfo",due:2e3}]:e,n=this.#i.tick(o,this.#r.hasSubscriptions()),s=a=>this.#i.observe(a);n==="leave"&&this.#h("the endpoint is late"),n==="probe"&&this.request("smt_nodeInfo",{},s,()=>{})}#S(){this.generation++;let e=Math.min(20*2**this.#d++,Bp/this.endpoints);this.#x(e*(.5+Math.random()),()=>this.#_())}#C({genesis_hash:e,...r}){let o=typeof r.api_version=="string"?parseInt(r.api_version,10):0;if(this.#a=o>1?o:void 0,this.#a)return this.#h("it has a later API");if(typeof e!="string"||!/^[0-9a-f]{64}$/.test(e))return this.#h("it names no genesis");if(e!==(this.genesis??=e))return this.#P();this.#s.clear(),this.#l=Date.now(),this.#i.observe(r),this.#v();for(let n of this.#n.values())this.#k(n);this.#r.opened();for(let n of this.observers)n()}#P(){let e=this.#m;this.#h("it belongs to another network");let r="no endpoint has this connection's genesis; if the network was replaced, make a new connection";this.#b(e,new M("wrong_network",r))}#b(e,r){this.isOpen||this.isClosed||(this.#s.set(e,r),!(this.#s.size<this.#e.length)&&(this.#s.clear(),this.#w(r,()=>!0),this.#r.unusable(r)))}#h(e){let[r,o]=[this.#u,this.isOpen];r&&(this.#u=this.#l=void 0,clearInterval(this.#c),r.close(),this.#S(),this.#w(new M("disconnected",`the connection was lost before the answer: ${e}`,!0),({isSent:n})=>n),o&&this.#r.lost())}#w(e,r){for(let[o,n]of[...this.#n])r(n)&&this.#y(o)?.failed(e)}#v(){let e=()=>{};this.isOpen&&this.#x(DA,()=>this.request("smt_nodeInfo",{},e,e))}#A(e,r,o,n,s){let a=this.#g++,i=qA({jsonrpc:"2.0",id:a,method:e,params:r,login:s}),l=setTimeout(()=>{if(!this.#y(a).isSent)return n(this.unreachable());this.#h(`${e} got no answer`),n(new M("no_answer",`${e} got no answer`,!0))},FA),f={method:e,params:r,due:1/0,text:i,isSent:!1,timer:l,done:o,failed:n};return this.#n.set(a,f),[a,f]}#k(e){e.isSent=!0,e.due=this.#i.sent(e.method,e.params,e.text.length),this.#u.send(e.text)}#y(e){let r=this.#n.get(e);return this.#n.delete(e),clearTimeout(r?.timer),r}#O(e){let r=jA(e);this.#v();let o=Op(e)&&Jy(new Uint8Array(e));if(o)return this.#r.patched(o);if(r?.method==="smt_subscription"&&Op(r.params))return this.#r.notified(r.params);if(!this.#n.get(r?.id)?.isSent)return this.#h("it has sent something that answers no request");let{done:n,failed:s}=this.#y(r.id);this.isOpen&&(this.#d=0),r.error!==void 0?s(M.from(r.error)):Op(r.result)?n(r.result):s(He("it has no result"))}},Op=t=>typeof t=="object"&&t!==null;function qA(t){try{return JSON.stringify(t)}catch{throw new M("invalid_value","the parameters are no JSON; pass a bigint as a string")}}function jA(t){try{return typeof t=="string"&&t.length<=HA?JSON.parse(t):void 0}catch{return}}function $A(t){let e=new URL(t),r=`${e.username}:${e.password}`;return r===":"||!globalThis.process?.versions?.node?[t]:(e.username=e.password="",[e.href,{headers:{authorization:`Basic ${btoa(unescape(r))}`}}])}var Pa=3e4,WA=2**31-1,uu=t=>new Promise(e=>setTimeout(e,t)),rb=()=>new M("timeout","the timeout has passed",!0),ob=()=>new M("aborted","the caller has aborted the wait"),ve=class{signal;#e;constructor({timeout:e,signal:r}={},o=Pa){if(e!==void 0&&!(typeof e=="number"&&e>=0))throw new M("invalid_value","a timeout is a number of milliseconds, and not negative");this.signal=r,this.#e=Date.now()+(e??o)}get leftMs(){return Math.max(this.#e-Date.now(),0)}get timeout(){return this.leftMs}check(){if(this.signal?.aborted)throw ob();if(this.leftMs===0)throw rb()}race(e){let r,o=()=>{};return new Promise((s,a)=>{Promise.resolve(e).then(s,a),o=()=>a(ob()),this.signal?.aborted&&o(),this.signal?.addEventListener("abort",o);let i=()=>this.leftMs===0?a(rb()):r=setTimeout(i,Math.min(this.leftMs,WA));this.#e<1/0&&i()}).finally(()=>{clearTimeout(r),this.signal?.removeEventListener("abort",o)})}async sleep(e){let r;await this.race(new Promise(o=>r=setTimeout(o,e))).finally(()=>clearTimeout(r))}},kn=(t={})=>t.timeout===void 0?t:new ve(t);function Oa(t){let e;return()=>e??=t().finally(()=>e=void 0)}var xs=["behind","shard_unavailable"],Rp=["outcome_unknown","pruned"],VA=[...xs,...Rp,"bad_reply","unproven","internal","timeout"],GA=800,nb=5e3,zA=3;function Mp(t,e,r){(r>=GA&&e.is("expired","overloaded","unsettled")||e.is(...VA))&&t.leave(e);let n=Number(e.details.retry_after_ms);return n>r&&t.isOpen?Math.min(n,nb):r*(.5+Math.random())}async function sb(t,e,r){let o;try{for(let n=50;;n=Math.min(2*n,Bp)){if(t.isClosed)throw Nr();r.check();let{generation:s}=t,a=await t.until(KA(e),r);if(!(a instanceof M))return a.value;if(!a.retryable)throw a;a.is("timeout")&&r.check(),o=a,t.generation===s&&await t.until(uu(Math.min(Mp(t,o,n),r.leftMs+10)),r)}}catch(n){throw n instanceof M&&n.is("timeout")?!t.isOpen&&(!o||o.is("unreachable"))?t.unreachable():new M("timeout",`no endpoint has answered in time${o?`; the last error was: ${o.message}`:""}`,!0,o&&{cause:o.details.cause??o.kind}):n}}async function cu(t,e){for(let r=zA;;)try{return await t()}catch(o){if(!(o instanceof M&&o.is("rate_limited"))||--r===0)throw o;await e.sleep(Math.min(Number(o.details.retry_after_ms)||0,nb))}}async function KA(t){try{return{value:await t()}}catch(e){return e instanceof M?e:He(String(e).slice(0,200))}}var Lp="smt 2026-11-20 payment",el=64,_n=1024,ab=255,Ba=5+_n,Sn=t=>Ae("smt 2026-11-20 account address",t),er=t=>t.every((e,r)=>e+t[r^16]===255),du=(t,e)=>he(Uint8Array.of(ab),Se(4,t),e),ib=(t,e)=>e[0]===ab&&er(t)?Ba:el,_o=t=>new TextDecoder("utf-8",{ignoreBOM:!0}).decode(t),lb=(t,e)=>({payee:t,amount:0n,memo:We(e==="revoked"?"revoke":"")}),tl=({amount:t,memo:e})=>t>0n?"paid":e.length===0?"cancelled":"revoked";function Ra(t,{payee:e,amount:r,memo:o}){let[n,s]=[tl(t),{id:t.id}];if(n==="revoked"){let l="this id is revoked, but it may have paid before. Search the archive's export since your order, across restarts too, and pay under a new id only if no other payment has it";throw new M("revoked",l,!1,s)}if(n==="cancelled"){let l="this id is cancelled and has paid nothing; to pay after all, make a new id";throw new M("cancelled",l,!1,s).copy({final:!0})}if(we(ue(t.payee),e)&&t.amount===r&&we(t.memo,o))return;let i="this id has paid another payee, amount or memo; each payment needs its own id";throw new M("id_mismatch",i,!1,s).copy({final:!0})}function fb(t,e,r,o,n){let{payee:s,amount:a,memo:i}=o;return he(Se(4,t),e,Se(8,r),s,Se(8,a),Se(4,i.length),i,Ca(n))}function rl(t){let e=t.at,[r,o,n,s,a]=[t.number(4),t.take(32),t.u64(),t.take(32),t.u64()],i=t.sized(Ba),l=t.take(16),f=Ae(Lp,t.since(e)),c=t.take(64);return{id:f,network:r,payerKey:o,seq:n,payee:s,amount:a,memo:i,requestId:l.some(u=>u!==0)?Ep(l):void 0,signature:c,bytes:t.since(e)}}var ub=t=>Ae("smt 2027-01-03 arguments",t);function Up(t,e,r){let o=new Ve(wo(t,"vrdt"));X(o.number(4)===e.network,"it is of another network");let n=o.take(32);X([r.object,r.caller,r.lane].every(u=>we(o.take(u.length),u))&&o.u64()===r.expiresUs,"it is about another call");let s=o.flag()?XA(o):void 0,a=Ae("smt 2027-01-03 verdict",o.since(0)),i=o.list(No,()=>({replica:o.number(1),signature:o.take(64)})),l=o.list(bn,()=>ko(o));o.end();let f=e.succession($e(r.object,e.level)),c=f.follow(l).at(-1);return X(we(c.digest,n),"it is of another committee"),X(we(c.digest,f.newest.digest),"its committee has closed"),c.checkQuorum(i,()=>a),s}function XA(t){let e={ordinal:t.u64(),method:t.number(4),arguments:t.take(32)},[r,o]=[t.flag(),t.sized(1/0)];return r?{...e,answer:o}:{...e,failure:_o(o)}}var YA=["network","amount","memo","method","arguments","gas","asset","id"],pu=65536,ZA=6e4,ys=t=>new M("bad_request",`the request is invalid: ${t}`);function Wt(t,e){if(!t)throw ys(e)}function Hr(t){let{network:e,payee:r="",amount:o,memo:n,method:s,ownGas:a,asset:i,id:l}=t,f=Object.entries({network:e,amount:o||void 0,memo:n||void 0,method:s,arguments:t.arguments&&le(t.arguments),gas:a?"own":void 0,asset:i,id:l}).flatMap(([u,p])=>p===void 0?[]:[[u,String(p)]]),c=`smt:${r}?${new URLSearchParams(f)}`;return bs(c),c}function bs(t){let e=t.replace(/^[\t\n\f\r ]+|(?<![\t\n\f\r ])[\t\n\f\r ]+$/g,"");Wt(!/[\0-\x1f]/.test(e),"it has a control character");let[,r,o]=/^(?:[^#]*#)??smt:([^?]*)\?(.*)$/s.exec(e)??[];Wt(o!==void 0,"it does not have the form smt:ADDRESS?network=\u2026");let n=new URLSearchParams(`&${o}`);n.forEach((i,l)=>Wt(YA.includes(l)&&n.getAll(l).length===1,"a field is unknown or repeated"));let s=(i,l,f=n.get(i))=>{try{return f===null?void 0:l(f)}catch{throw ys(`\`${i}\` is malformed`)}},a={network:s("network",i=>Ip(/^[0-9a-f]{64}$/i,i).toLowerCase()),payee:s("payee",db,r||null),amount:s("amount",i=>cb(i,64)),memo:s("memo",String),method:s("method",i=>Number(cb(i,32))),arguments:s("arguments",Re),ownGas:s("gas",i=>!!Ip(/^own$/,i)),asset:s("asset",db),id:s("id",qo)};return JA(a),a}function Ip(t,e){return Wt(t.test(e),"it has the wrong form"),e}function cb(t,e){let r=BigInt(Ip(/^(0|[1-9]\d{0,19})$/,t));return Wt(r===BigInt.asUintN(e,r),"it is too large"),r}function db(t){return ue(t),t.toLowerCase()}function JA(t){let{network:e,payee:r,amount:o,memo:n="",method:s,asset:a,id:i}=t,l=o||s!==void 0;if(Wt(e,"it names no network"),Wt(s!==void 0||!t.arguments,"it has arguments, but no method"),Wt(r||a&&!l,"it names no payee"),Wt(l||!i,"it has an id, but neither amount nor method"),Wt(!a||er(ue(a)),"its asset is no object"),Wt(We(n).length<=el,"its memo is too long"),s===void 0)return;Wt(er(ue(r)),"only an object has methods"),Wt(!n,"it has both a memo and a method");let f=o?_n:pu;Wt(ol(t).length<=f,"its arguments are too long")}function Fp(t,e,r){let{payee:o,asset:n,id:s}=t;if(!([e,...e.ancestors].some(({hash:f})=>f===t.network)&&[o,n].every(f=>!f||cn(f)===e.address_prefix)))throw new M("wrong_network","the request is for another network");Wt(!s||jo(s)<=r+ZA,"its id is dated in the future");let i=o&&ue(o),l=i&&we(i,e.registry($e(i,e.level)));Wt(!l,"its payee is a registry")}var ol=t=>t.arguments??Fo([]);function vn(t){let{payee:e,amount:r=0n,memo:o="",method:n}=t;return{payee:ue(e),amount:r,memo:n===void 0?We(o):du(n,ol(t))}}function Dp({payee:t,amount:e,memo:r},o){let n=he(o,t,Se(8,e),r);return Ae("smt 2027-01-03 wallet request",n)}function $o(t){let e=qo(t.id);return au(jo(e),Dp(vn(t),Ca(e)))}var qp=1e7;function xu(t,e,r){let o=Fo(r);if(o.length>pu)throw new M("invalid_value",`the arguments have ${o.length} bytes; at most ${pu} are allowed`);return{object:t,method:e,arguments:o,fuel:qp}}var pb="smt 2026-12-22 operation",eT=64,mu=12e4,tT=3e5,rT=["ended","no_gas","rate_used_up","unknown_object","expires_too_late","request_too_large","bad_signature","invalid_terms"],gb=["unknown_method","no_such_method","invalid_arguments","out_of_fuel","panicked","trapped"],oT="the endpoint says that the call can no longer run, and that too few replicas remember whether it has: read the object's state. If the id is fresh, this device's clock is behind: make ids with `connection.newId`",nT=8,gu=class{#e;#t;#r;#n=new Map;#o=new Map;#s=new Map;constructor(e,r,o){this.#e=e,this.#t=r,this.#r=o}newest(e){let[r,o]=[this.#o.get(e)??0n,this.#s.get(e)??0n];return r>o?r:o}recordOrdinal(e,r){return r instanceof M?/^\d{1,19}$/.test(r.details.ordinal??"")&&this.recordOrdinal(e,BigInt(r.details.ordinal)):(r>(this.#o.get(e)??0n)&&this.#o.set(e,r),!0)}beginConfirmedRead(e){this.#s.get(e)||(this.#s.set(e,this.newest(e)),this.#o.delete(e));let r=this.#s.get(e);return o=>{this.recordOrdinal(e,o)&&this.#s.get(e)===r&&this.#s.delete(e)}}async make(e,r,o={},n){let s={unsigned:r,signer:e,decided:n,id:void 0,isSigned:!1};try{return r.id===void 0?await this.#i(s,o):(s.id=qo(r.id),await this.#a(s,s.id,new ve(o)))}catch(a){throw a instanceof M?wn(a,s):a}}async signAlone(e,r,o){let n=new ve(o),s=await this.#e.network(n),a=await this.#r.aheadMs(hu(r,s),r.object,n),i={unsigned:r,signer:e,id:void 0,isSigned:!1},l={lane:mo(8),seq:0,expiresMs:Date.now()+a+mu};return(await this.#t.until(Np(i,s,l),n)).operation}async#a(e,r,o){let n=await this.#e.network(o);o.check();let s=await this.#t.until(Np(e,n,yu(r)),o),a=await this.#e.repeat(()=>this.#f(s,n,o).catch(Tt),o).catch(f=>{throw Mo("the call may have run, so repeat it with the same id",f)});if(a instanceof M)throw this.#e.leave(a),a;let{ran:i,...l}=a;return e.decided?.(l),i&&this.recordOrdinal(e.unsigned.object,i.ordinal),bb(e.unsigned,i,l.message)}async#f(e,r,o){let n=a=>this.#e.call(a,{operation:e.operation},o),s=await n("smt_submitOperation").then(()=>{},a=>a);try{let{verdict:a,message:i}=await cu(()=>n("smt_getVerdict"),o);return{ran:Up(qe(a),r,e),verdict:a,message:i}}catch(a){if(!(a instanceof M&&ca(a)))throw a;if(s&&mb(s)&&!hb(s,o))return s;if(a.is("too_old"))return new M("too_old",oT);throw a.is("not_yet")?s&&!Hp(s)?s:Ea(a.kind,a.message):a}}async#i(e,r){let{object:o,payer:n}=e.unsigned,s=`${o} ${le(Qt(e.signer))} ${n}`,a=this.#n.get(s)??{signed:Promise.resolve()};this.#n.set(s,a);let i=new ve(r,1/0),l=d=>r.timeout===void 0?new ve(r,d):i,f=this.#c(e,a,a.signed,l(Pa),i);a.signed=Promise.allSettled([a.signed,f]).then(()=>{});let{network:c,call:u,lane:p}=await f;try{let d=await this.#l(u,l(mu+Pa));return this.recordOrdinal(o,d.ordinal),p.mayBeGuest=d.isGuest&&c.prices!==void 0,d}catch(d){throw!this.recordOrdinal(o,d)&&a.lane===p&&(a.lane=void 0,this.#r.forget(hu(e.unsigned,c))),d}finally{p.inFlight--,p.freed?.()}}async#c(e,r,o,n,s){let{unsigned:a}=e,i=await this.#e.network(n),l=hu(a,i),f=await this.#r.aheadMs(l,a.object,n);await this.#t.until(o,s);let c=i.prices!==void 0&&!yb(a,i),u=await this.#u(r,f,c,s);s.check();let p=Date.now()+f,d={lane:u.number,seq:u.next,expiresMs:p+mu},g=await this.#t.until(Np(e,i,d),s);return u.next++,u.inFlight++,u.signedAt=p,{network:i,call:g,lane:u}}async#u(e,r,o,n){for(;;){let s=Date.now()+r;e.lane?.inFlight===0&&s>e.lane.signedAt+mu/2&&(e.lane=void 0);let a=e.lane??={number:mo(8),next:0,inFlight:0,mayBeGuest:o,signedAt:s};if(a.inFlight<(a.mayBeGuest?1:eT))return a;await this.#t.until(new Promise(i=>a.freed=i),n)}}async#l({hash:e,operation:r},o){let n=this.#t.endpoints>1?nT:0,s,a=l=>{s=l;let f=l.is("rate_used_up")?hb(l,o):l.retryable||l.is("seq_conflict","wrong_network")||l.is(...Rp)&&n-- >0;throw l.copy({retryable:f&&!Hp(l)})},i=async()=>{s=void 0;let l=await this.#e.call("smt_submitOperation",{operation:r},o).catch(a);if((l.id??e)!==e)throw He("it is about another call");let[f,c]=[Dr(l,"answer"),Ge(l,"ordinal")];return{answer:f,ordinal:c,isGuest:l.guest===!0}};return this.#e.repeat(i,o).catch(l=>{throw Hp(l)?l:s&&mb(s)?s.copy({retryable:!1}):Mo("the call is signed and may have run, or may still run",l,{id:e,operation:r}).copy({retryable:!1})})}},yu=t=>({lane:Ae("smt 2027-01-03 request lane",Ca(t)).subarray(0,8),seq:0,expiresMs:jo(t)+tT});function xb(t,e,r,{verdict:o,message:n}){let{lane:s,expiresMs:a}=yu(e.id),[i,l]=[ue(e.object),BigInt(a)*1000n],f=Up(qe(o),t,{object:i,caller:r,lane:s,expiresUs:l});return bb(e,f,n)}var hu=({object:t},{address_prefix:e,level:r})=>$e(ue(t,e),r),yb=(t,e)=>t.payer==="caller"||we(ue(t.object),e.registry(hu(t,e)));async function Np(t,e,{lane:r,seq:o,expiresMs:n}){let{unsigned:s,signer:a}=t,i=ue(s.object,e.address_prefix),[l,f]=[Qt(a),BigInt(n)*1000n],c=he(Se(4,e.network),i,l,r,Se(8,o),Se(8,f),Se(8,s.fuel),Se(1,yb(s,e)?1:0),Se(4,s.method),Se(4,s.arguments.length),s.arguments),u=le(await ya(a,pb,c));return t.isSigned=!0,{object:i,caller:l,lane:r,expiresUs:f,hash:le(Ae(pb,c)),operation:u}}function bb(t,e,r){if(!e){let c="the call has expired without running; to call after all, make a new id";throw new M("expired",c).copy({final:!0})}let{ordinal:o,method:n,answer:s,failure:a=""}=e,i={ordinal:String(o)};if(n!==t.method||!we(e.arguments,ub(t.arguments))){let c="this id has run another method or other arguments; each call needs its own id";throw new M("id_mismatch",c,!1,i).copy({final:!0})}if(s)return{answer:s,ordinal:o,isGuest:!1};let l=typeof r=="string"?r.slice(0,2e3):a,f=!gb.includes(a);throw new M(a,l,!1,i,void 0,f).copy({final:!0})}var mb=t=>!("ordinal"in t.details)&&(t.is(...rT)||"tried"in t.details&&(t.refused||t.is(...gb))),hb=(t,e)=>t.is("rate_used_up")&&(Number(t.details.retry_after_ms)||0)<e.leftMs,Hp=t=>"ordinal"in t.details||t.is("operation_expired","seq_used");async function bu(t,e,r,o,n={}){let[s,a]=[ws(o.header,Ho),e.succession(r)];a.at(s.epoch).owns(s)||await wb(t,e,r,n);let i=o.signatures.map(l=>({replica:Ji(l,"replica"),signature:qe(l.ed25519,64),jub:qe(l.jub,64)}));return a.certify(s,i),s}async function wb(t,e,r,o={}){let n={shard:su(r,e.level)},{hand_overs:s}=await t.call("smt_getHandOvers",n,o);X(s.length<=bn,"there are too many hand-overs"),e.succession(r).follow(s.map(a=>ws(a,ko)))}function ws(t,e){let r=new Ve(qe(t)),o=e(r);return r.end(),o}var sT=6e4,aT=2e3,iT=864e5,wu=class{#e;#t=new Map;#r=new Map;constructor(e){this.#e=e}async newId(e,r){let o=await this.#e.network(r),n=$e(ue(e,o.address_prefix),o.level),s=this.#t.get(n)??kb(()=>this.#n(o,e));this.#t.set(n,s);let a=await this.#e.until(s(),r);return au(Date.now()+a)}aheadMs(e,r,o){let n=this.#r.get(e)??kb(()=>this.#o(r));return this.#r.set(e,n),this.#e.repeat(n,o)}forget(e){this.#r.delete(e)}#n(e,r){let o=new ve({},aT),n=async()=>{let s=await this.#e.call("smt_getProof",{address:r},o),a=Number(ws(s.header,Ho).timeUs/1000n)-Date.now();if(a<=0)return 0;let i=$e(ue(r),e.level);return await bu(this.#e,e,i,s,o),a};return this.#e.repeat(()=>n().catch(Tt),o).catch(()=>0)}async#o(e){let r=await this.#e.call("smt_getTime",{object:e},{}).catch(Tt),o=Number(Ge(r,"time_us")/1000n)-Date.now();if(o<=iT)return o;throw new M("wrong_clock",`this device's clock is ${Math.floor(o/36e5)} hours behind the shard's time; if it is right, use another node or tell the operators`)}};function kb(t){let e;return Oa(async()=>((!e||Math.abs(Date.now()-e.at)>sT)&&(e={value:await t(),at:Date.now()}),e.value))}var nl=2**20,lT=512*nl,Ma=class{#e="";#t=[];async finish(e,r){let o=e.file_bytes;if(e.file!==void 0||typeof o!="number"||o>lT)return e;let n=JSON.stringify([e.hash,o]);n!==this.#e&&([this.#e,this.#t]=[n,[]]);let s=this.#t;for(let a=s.length*nl;a<o;a+=nl){let{part:i}=await r({offset:a}),l=()=>qe(i,Math.min(nl,o-a));s[a/nl]=Ki("wrong_network","the endpoint's genesis is incomplete",l)}return this.#t=[],{...e,file:he(...s)}}};function fT(t){return typeof t=="bigint"?`${t}n`:typeof t=="string"?"this text":Array.isArray(t)?`a list of ${t.length}`:t instanceof Uint8Array?`${t.length} bytes`:Object(t)===t?"this object":String(t)}function Ht(t,e,r){if(!e)throw new M("invalid_value",`${r} is needed, not ${fT(t)}`);return t}var Ua=(t,e)=>Ht(t,Array.isArray(t)&&(e??t.length)===t.length,e===void 0?"a list":`a list of ${e}`);function ks(t,e){try{return e()}catch(r){throw r instanceof M&&(r.message=`${typeof t=="number"?`item ${t}`:t}: ${r.message}`),r}}var _b=(t,e)=>{let r=o=>Ht(o,typeof o===t,e);return{write:r,read:r}},La=(t,e)=>{let r=o=>Ht(o,Number.isInteger(o)&&t<=Number(o)&&Number(o)<=e,`a whole number from ${t} to ${e}`);return{write:r,read:r}},jp=(t,e)=>{let r=o=>Ht(o,typeof o=="bigint"&&t<=o&&o<=e,`a bigint from ${t} to ${e}`);return{write:r,read:o=>r(typeof o=="number"&&Number.isInteger(o)?BigInt(o):o)}},Sb=t=>{let{write:e,read:r}=jp(t,t+2n**128n-1n),o=t<0n?BigInt.asIntN:BigInt.asUintN;return{write:(n,s)=>e(n,s)===BigInt.asIntN(65,n)?n:Lo(BigInt.asUintN(128,n),16),read:(n,s)=>n instanceof Uint8Array&&n.length===16?o(128,St(n)):r(n,s)}},vb=(t,e)=>({write:r=>new eu(t(Ht(r,typeof r=="number"&&Number.isFinite(t(r))===Number.isFinite(r),e))),read:r=>Ht(r,typeof r=="number","a number")}),Ab=t=>Ht(t,typeof t=="string"&&/^\P{Cs}$/u.test(t),"one character");function uT(t){return Array.isArray(t)?Uint8Array.from(t,(e,r)=>ks(r,()=>pe.u8.read(e,""))):typeof t!="string"?Ht(t,t instanceof Uint8Array,"a Uint8Array"):Re(Ht(t,t.length%2===0&&!/[^0-9a-f]/i.test(t),"a Uint8Array, or two hex digits for each byte,"))}var Tb=t=>{let e=r=>Ht(r,(t??r.length)===r.length,`a string of ${t} bytes`);return{write:r=>e(uT(r)),read:r=>e(new Uint8Array(Ht(r,r instanceof Uint8Array,"a string of bytes")))}},Eb=(t,e)=>({write:(r,o)=>e.write([...Ht(r,r instanceof t||Array.isArray(r),`a ${t.name}`)],o),read:(r,o)=>new t(e.read(r,o))});function cT(t){if(!Array.isArray(t))return pe.record(t);let e=pe.tuple(...t);return{write:(r,o)=>e.write(t.length>1?r:t.map(()=>r),o),read:(r,o)=>{let n=t.map((s,a)=>s.read(Ua(r)[a]??null,o));return t.length>1?n:n[0]}}}function Cb(t){let[e=null,...r]=Array.isArray(t)?t:[t];return[pe.u32.read(e,""),r]}var pe={bool:_b("boolean","true or false"),string:_b("string","a text"),u8:La(0,2**8-1),u16:La(0,2**16-1),u32:La(0,2**32-1),u64:jp(0n,2n**64n-1n),i8:La(-(2**7),2**7-1),i16:La(-(2**15),2**15-1),i32:La(-(2**31),2**31-1),i64:jp(-(2n**63n),2n**63n-1n),u128:Sb(0n),i128:Sb(-(2n**127n)),f32:vb(Math.fround,"a number in the range of f32"),f64:vb(Number,"a number"),char:{write:Ab,read:Ab},bytes:Tb(),byteArray:Tb,unit:{write:()=>null,read:()=>{}},address:{write:(t,e)=>ue(Ht(t,typeof t=="string","an address"),e),read:(t,e)=>at(Ht(t,t instanceof Uint8Array&&t.length===32,"an address"),e)},option:t=>({write:(e,r)=>e===null?null:t.write(e,r),read:(e,r)=>e===null?null:t.read(e,r)}),list:(t,e)=>({write:(r,o)=>Array.from(Ua(r,e),(n,s)=>ks(s,()=>t.write(n,o))),read:(r,o)=>Ua(r,e).map(n=>t.read(n,o))}),set:t=>Eb(Set,pe.list(t)),map:(t,e)=>Eb(Map,pe.list(pe.tuple(t,e))),tuple:(...t)=>({write:(e,r)=>(Ua(e,t.length),t.map((o,n)=>ks(n,()=>o.write(e[n],r)))),read:(e,r)=>(Ua(e,t.length),t.map((o,n)=>o.read(e[n],r)))}),record:t=>{let e=Object.entries(t);return{write:(r,o)=>(Ht(r,typeof r=="object"&&r!==null,"a record"),e.map(([n,s])=>ks(n,()=>s.write(r[n],o)))),read:(r,o)=>{let n={...t};return e.forEach(([s,a],i)=>n[s]=ks(s,()=>a.read(Ua(r)[i]??null,o))),n}}},choice:(...t)=>({write:e=>t.indexOf(Ht(e,t.includes(e),`one of ${t.join(", ")}`)),read:e=>t[Cb(e)[0]]??"unknown"}),variants:(...t)=>{let[e,r]=[pe.choice(...t.map(([o])=>o)),t.map(([,o])=>cT(o))];return{write:(o,n)=>{let{tag:s,value:a}=Ht(o,Object(o)===o,"an object with a tag"),i=ks("tag",()=>e.write(s,n)),l=ks(s,()=>r[i].write(a,n));return l.length>0?[i,...l]:i},read:(o,n)=>{let[s,a]=Cb(o),[i,l]=[e.read(s,n),r[s]?.read(a,n)];return l===void 0?{tag:i}:{tag:i,value:l}}}}},$p=t=>Object.fromEntries(t.map(({name:e,type:r})=>[e,qr(r)])),dT=t=>t.every(({name:e},r)=>e===`${r}`)?Object.values($p(t)):$p(t);function qr(t){return typeof t=="string"?pe[t]:"option"in t?pe.option(qr(t.option)):"list"in t?pe.list(qr(t.list)):"tuple"in t?pe.tuple(...t.tuple.map(qr)):"bytes"in t?pe.byteArray(t.bytes):"array"in t?pe.list(qr(t.array),t.len):"set"in t?pe.set(qr(t.set)):"map"in t?pe.map(qr(t.key),qr(t.map)):"record"in t?pe.record($p(t.fields)):t.cases.every(e=>typeof e=="string")?pe.choice(...t.cases):pe.variants(...t.cases.map(e=>typeof e=="string"?[e,[]]:[e.name,dT(e.fields)]))}var pT=/[\n\u200c\u200d\u180e\u0600-\u0605\u06dd\u070f]|\u{1f3f4}[\u{e0030}-\u{e007a}]{3,7}\u{e007f}/u,mT=new RegExp(`(${pT.source})|[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]`,"gu"),Ke=t=>t.replace(mT,(e,r)=>r??"\uFFFD");function ku(t){let e=o=>Ge(t?.gas,o),r={memberRate:e("member_rate"),guestsRate:e("guests_rate")};return{sponsor:dt(t?.gas,"sponsor"),balance:e("balance"),kept:e("kept"),...r}}function Pb(t){return{fuel:Ge(t,"fuel"),gas:Ge(t,"gas"),price:t.price===void 0?0n:Ge(t,"price")}}var Wp=162,Bb=105,hT=1024,Vp=64,gT=128,zp=new Uint8Array(32);function _u(t,e,r){let o=new Ve(t),n=yT(r),s=o.number(1),a=s,i=Array.from({length:o.number(1)},()=>{let[c,u,p]=[o.number(1),o.number(1),o.u64()],d=n[s+c];X(c<=Bb&&d!==void 0&&(d===2?u===gT:u<4),"a level of its path is malformed");let g=d===2?[o.take(32)]:Mb(o,u,2),w=Lb(s,c,p,Rb(n.slice(s,s+c)));return s+=c+1,{child:d,others:g,sum:p,tail:w}}),l=xT(o,r,n,s);o.end();let f=i.reduceRight((c,{child:u,others:p,tail:d})=>u===2?ST(p[0],he(c,d)):xo(he(...p.toSpliced(u,0,c),d)),l.hash);return X(a===(we(f,zp)?0:e.depth),"its path begins at another depth"),X(we(f,e.hash)&&(i[0]??l).sum===e.sum,"its path leads to another root"),l.value}function xT(t,e,r,o){let n=t.number(1);if(n===0)return{hash:zp,sum:0n};if(n===1){let[f,c]=[t.u64(),t.number(2)];X(c<=hT,"a value is too long");let u=t.take(c),p=c<=Vp?u:xo(u,{key:We("smt-trie leaf value BLAKE3 key 1")});return{hash:Ob(e,p,o,f,c),sum:f,value:u}}if(n===2){let[f,c,u]=[t.take(32),t.u64(),t.number(2)];return X(!we(f,e),"it shows the key itself as another one"),{hash:Ob(f,t.take(u<=Vp?u:32),o,c,u),sum:c}}X(n===3,"the end of its path is malformed");let s=t.number(1),[a,i,l]=[t.take(Math.ceil(s/5)),t.number(1),t.u64()];return X(s<=Bb&&o+s<Wp&&i<8,"the end of its path is malformed"),X(!we(a,Rb(r.slice(o,o+s))),"its path ends before the key's"),{hash:xo(he(...Mb(t,i,3),Lb(o,s,l,a))),sum:l}}function yT(t){return[...(St(t)*3n**BigInt(Wp)>>256n).toString(3).padStart(Wp,"0")].map(Number)}var Rb=t=>Uint8Array.from({length:Math.ceil(t.length/5)},(e,r)=>parseInt(t.slice(5*r,5*r+5).join("").padEnd(5,"0"),3)),Mb=(t,e,r)=>Array.from({length:r},(o,n)=>e>>n&1?t.take(32):zp),Gp=(t,e)=>he(t,new Uint8Array(e-t.length)),Lb=(t,e,r,o)=>he(Uint8Array.of(1,t,e),Se(8,r),Gp(o,21)),Ob=(t,e,r,o,n)=>xo(Gp(he(t,Gp(e,Vp),Uint8Array.of(2,r,0),Se(8,o),Se(2,n)),128)),bT=[1779033703,3144134277,1013904242,2773480762],wT=[2,6,3,10,7,0,4,13,1,11,12,5,9,14,15,8],kT=[[0,4,8,12],[1,5,9,13],[2,6,10,14],[3,7,11,15],[0,5,10,15],[1,6,11,12],[2,7,8,13],[3,4,9,14]],_T=10;function ST(t,e){let r=a=>{let i=new Ve(a);return Array.from({length:a.length/4},()=>i.number(4))},o=Uint32Array.from([...r(t),...bT,0,0,e.length,_T]),n=(a,i,l,f,c)=>{o[a]=o[a]+o[i]+l;let u=o[f]^o[a];o[f]=u>>>c|u<<32-c},s=r(e);for(let a=0;a<7;a++){for(let[i,[l,f,c,u]]of kT.entries())n(l,f,s[2*i],u,16),n(c,u,0,f,12),n(l,f,s[2*i+1],u,8),n(c,u,0,f,7);s=wT.map(i=>s[i])}return he(...Array.from({length:8},(a,i)=>Se(4,(o[i]^o[i+8])>>>0)))}function Ub(t,e,r,o){let n=new Ve(t),{accounts:s,supply:a}=Kp(n,e),i=n.take(n.number(4));n.end();let l=_u(i,{hash:s,sum:a,depth:o},r);if(!l)return{balance:0n,nextSeq:0n};X(l.length===16,"the account is malformed");let f=new Ve(l);return{balance:f.u64(),nextSeq:f.u64()}}function Ib(t,e,r,o){let n=new Ve(t),{objects:s}=Kp(n,e),a=n.number(1)===0?void 0:n.take(n.number(4)),i=n.take(n.number(4));n.end();let l=_u(i,{hash:s,sum:0n,depth:0},Ae("smt 2026-12-22 object key",he(r,o)));return X(a?l&&we(l,Ae("smt 2026-12-22 object value",a)):!l,"the state has another value"),a}var Fb=(t,e)=>Ae("smt 2026-11-20 transaction key",he(t,Se(8,e)));function Db(t,e){let{history:r}=Kp(t,e),[o,n,s]=[t.u64(),t.take(4),t.take(32)],[a,i]=[t.take(t.number(4)),t.take(t.number(4))],l=Ae("smt 2026-11-20 epoch transactions",he(Se(8,o),s,n)),f=vT(a,l,o-1n,e.epoch);return X(we(Ae("smt 2026-11-20 history root",he(Se(8,e.epoch),f)),r),"it is of another history"),{epoch:o,valueOf:c=>_u(i,{hash:s,sum:0n,depth:0},c)}}function Kp(t,{stateRoot:e}){let r=t.at,[o,n]=[t.take(32),t.u64()];t.take(64);let[s,a]=[t.take(32),t.take(32)];return t.take(40),X(we(Ae("smt 2026-11-20 shard state",t.since(r)),e),"it is of another state than its header"),{accounts:o,supply:n,history:s,objects:a}}function vT(t,e,r,o){let n=new Ve(t);X(n.u64()===r&&n.u64()===o&&r<o,"it is of another epoch");let s=(i,l)=>xo(he(i,l),{key:We("smt-trie history node BLAKE3 k 1")}),a=xo(e,{key:We("smt-trie history leaf BLAKE3 k 1")});for(let[i,l]=[r,o-1n];l>0n;[i,l]=[i>>1n,l>>1n])i%2n===1n?a=s(n.take(32),a):i<l&&(a=s(a,n.take(32)));return n.end(),a}var Nb=We("hist"),AT=128,TT=512,ET=2,CT=0,Xp=2,Yp="it is from before a restart. `smt-node verify` exchanges it for a valid one",sl=t=>we(t.subarray(0,Nb.length),Nb);function An(t,e,r,{mustBeSigned:o=!1,refuseClosed:n=!1}={}){let{address_prefix:s}=e,{header:a,signatures:i,handOvers:l,slot:f,tag:c,reader:u}=Zp(t);X(c===Xp||c===CT&&!o,"it is not of a payment");let{id:p,payer:d,payee:g,amount:w,seq:y,memo:S=new Uint8Array,...b}=(c===Xp?OT:PT)(u,f.valueOf);u.end();let A=new Ve(a.home),[_,T,E]=[A.number(4),A.number(1),A.number(4)];X(c!==Xp||$e(d,T)===E,"the payer is in another shard"),X((r?[r]:[d,g]).some(F=>$e(F,T)===E),"it is of another shard");let O={id:le(p),payer:at(d,s),payee:at(g,s),amount:w,memo:S,memoText:_o(S),seq:y,network:_,epoch:f.epoch,receipt:le(t),signers:i.map(({replica:F})=>F),...b},P=e.ancestors.find(F=>F.network===_);if(P){let F=P.lastHeaders.some(H=>we(H,a.digest));return X(F&&i.length+l.length===0,Yp),{...O,served:{since:0n,until:a.epoch}}}X(T===e.level,"it is of another network");let W=e.succession(E),q=W.follow(l),L=q.at(-1);X(L.owns(a),"it is of another committee"),X(we(W.at(a.epoch).digest,L.digest),"its committee had closed before"),n?W.certify(a,i):L.checkHeader(a,i);let $=W.handOvers[q.length-1]?.header.epoch;return{...O,served:{since:L.since,...$!==void 0&&{until:$}}}}function Zp(t){let e=new Ve(wo(t,"hist")),[r,o]=[Ho(e),Tp(e)],n=e.list(bn,()=>ko(e)),s=Db(e,r),a=e.number(1);return{header:r,signatures:o,handOvers:n,slot:s,tag:a,reader:e}}function PT(t,e){let r=t.at-1,[o,n,s,a,i]=[t.take(32),t.u64(),t.take(32),t.take(32),t.u64()],l=BT(t,i),f=e(Ae("smt 2026-12-30 history record",t.since(r)));return X(f?.length===1&&f[0]===ET,"the history does not have its record"),{id:s,payer:o,payee:a,amount:l.adjustment?0n:i,seq:n,...l}}function OT(t,e){let{id:r,payerKey:o,signature:n,payee:s,amount:a,seq:i,memo:l,requestId:f}=rl(t),c=Sn(o),u=e(Fb(c,i));return X(u?.[0]===0&&we(u.subarray(1),r),"the history does not have the payment"),X(Yi(n,r,o),"the payer has not signed"),{id:r,payer:c,payee:s,amount:a,seq:i,memo:l,...f&&{requestId:f}}}function BT(t,e){let r=t.number(1);return r===0?{memo:t.sized(Ba)}:r===1?{answer:t.sized(_n)}:r===4?{adjustment:t.number(1)?-e:e}:(X(r===2,"its credit is malformed"),{refusal:{kind:_o(t.sized(AT)),text:_o(t.sized(TT))}})}var RT=109,MT=1024,LT=10,UT=ms(16,t=>Ae("smt 2026-11-20 batch header",t)),IT=ms(256,(...t)=>Ae("smt 2026-11-20 applied",he(...t))),Hb=ms(256,(t,e)=>Ae("smt 2026-11-20 batch node",he(t,e))),FT=ms(16,t=>Sn(t));function Ia(t,e,r){if(sl(t))return An(t,e,void 0,{mustBeSigned:!0});let{network:o,address_prefix:n,level:s}=e,a=new Ve(wo(t,"rcpt")),i=a.number(4);X(!e.ancestors.some(N=>N.network===i),Yp),X(i===o&&a.number(1)===s,"it is of another network");let[l,f,c]=[a.number(4),a.take(32),a.number(1)];a.take(8);let[u,p]=[a.take(32),a.number(2)];a.take(25);let d=UT(a.since(0)),{id:g,payerKey:w,payee:y,amount:S,memo:b,seq:A,requestId:_,...T}=rl(a);X(T.network===o,"the payment is of another network");let E=a.number(2),O=a.list(LT,()=>a.take(32));X(E<p&&p<=MT,"the payment has no place in the batch"),X(we(DT(T.bytes,E,p,O),u),"the payment is not in the batch");let P=a.list(No,()=>{let N=a.at,Q=a.number(1);X(a.number(2)===p,"a signature is of another batch");let Z=a.take(Math.ceil(p/8));X((Z[E>>3]>>(E&7)&1)===1,`replica ${Q} has not applied the payment`),X(p%8===0||Z.at(-1)>>p%8===0,"it has spare bits");let te=a.u64(),se=IT(f,d,a.since(N));return{replica:Q,openEpoch:te,applied:se,signature:a.take(64)}}),W=a.list(bn,()=>ko(a));a.end();let q=FT(w);X($e(q,s)===l,"the payer is in another shard"),X(r&&we(r,T.bytes)||Yi(T.signature,g,w),"the payer has not signed");let L=e.succession(l),$=L.follow(W),F=$.at(-1),H=$.slice(-2).find(N=>we(N.digest,f));X(H&&c<H.members.length,"it is of another committee"),H.checkQuorum(P,N=>P[N].applied);let z=P.reduce((N,{openEpoch:Q})=>Q>N?Q:N,0n);X(H===F||z<=F.since,"its committee had closed before");let j=L.handOvers[$.indexOf(H)]?.header.epoch;return X(we(L.at(H.since).digest,H.digest)&&(j===void 0||P.some(({openEpoch:N})=>N<=j+1n)),"its committee had closed before"),{id:le(g),..._&&{requestId:_},payer:at(q,n),payee:at(y,n),amount:S,memo:b,memoText:_o(b),seq:A,network:o,epoch:z,receipt:le(t),signers:P.map(({replica:N})=>N),served:H===F?{since:H.since}:{since:H.since,until:F.since-1n}}}var qb=t=>rl(sl(t)?Zp(t).reader:new Ve(wo(t,"rcpt").subarray(RT)));function DT(t,e,r,o){let n=Ae("smt 2026-11-20 batch leaf",t),s=0;for(let[a,i]=[e,r];i>1;[a,i]=[a>>1,i+1>>1]){if(a%2===0&&a===i-1)continue;let l=o[s++];X(l,"its path is too short"),n=a%2?Hb(l,n):Hb(n,l)}return X(s===o.length,"its path is too long"),n}var Jp="oldest",NT=100,HT=256,qT=500,jT=20,$T=8,al=t=>hs(t)&&t.length<=HT;async function*$b(t,e,r){ue(e);let o,n,s=new ve(r);do{let a=async()=>{let f=await t.call("smt_getAccountHistory",{address:e,before:o},s);try{let c=Kb(f,e);return X(c.every(({cursor:u},p)=>u<(c[p-1]?.cursor??n??"g")),"its entries are out of order"),X(f.next===void 0||al(f.next)&&f.next!==o,"its next page is malformed"),{entries:c,next:f.next}}catch(c){return Tt(c)}},{entries:i,next:l}=await t.repeat(a,s);yield*i,i.length>0&&(s=new ve(r)),[o,n]=[l,i.at(-1)?.cursor??n]}while(o!==void 0)}function Wb(t,e,r){ue(e);let o=new ve(r);return t.repeat(async()=>{let n={address:e,after:"now"},{next:s}=await t.call("smt_getAccountHistory",n,o);if(!al(s))throw He("its next page is malformed");return s},o)}var Vb=(t,e,r)=>Gb(r,o=>zb(t,e,o,n=>n,r));function Su(t,e,r){let o=({payment:n,time:s,cursor:a})=>({...n,time:s,cursor:a});return Gb(r,n=>zb(t,e,n,o,r,"received"))}function Gb(t,e){let r={cursor:t?.after!==Jp&&t?.after||void 0},o=()=>r.cursor;return Object.defineProperty(e(r),"cursor",{get:o})}function jb(t,e,r){return r?"returned":e===t&&!er(ue(e))?"collected":"received"}async function*zb(t,e,r,o,n={},s){let a=n.after===Jp,i=a?"":n.after??"";if(!al(i))throw new M("invalid_value",'`after` must be a cursor, or "oldest"');let l=typeof e=="function"?await e():e;ue(l);let f=await t.network(new ve(n,1/0)),c=ue(l,f.address_prefix),u=l.toLowerCase(),p,d=i,g=0,w=0;function y({adjusted:T,direction:E,counterparty:O,returned:P}){return T?"adjusted":E==="out"?"paid":jb(u,O,P)}async function S({id:T,cursor:E},O){try{let P={id:T,address:u,cursor:E},{receipt:W}=await t.call("smt_getHistoryReceipt",P,O);return An(qe(W),f,c)}catch(P){if(nr(P,"not_yet")&&++w%jT>0)return;throw P}}async function b(T,E){let[{id:O,time:P,cursor:W},q]=[T,y(T)],L=q==="paid"||q==="adjusted"?u:T.counterparty,$=ue(L),H=$e($,f.level)===$e(c,f.level)&&!er($)&&q!=="collected"&&T.network===void 0?Ia(qe((await t.call("smt_getReceipt",{id:O},E)).receipt),f):await S(T,E);if(!H)return;let z=!!(H.answer||H.refusal),j=H.payee===u&&H.amount>0n&&q===jb(u,L,z),N=H.adjustment?q==="adjusted":q==="paid"||j;X(H.id===O&&H.payer===L&&N,"the receipt does not match its entry");let Q=z?0n:f.feeOf(H),Z=H.adjustment??(q==="paid"?-H.amount-Q:H.amount);return{kind:q,amount:Z,payment:H,time:P,cursor:W}}async function A(T){for(;;){if(r.cursor=i||void 0,!p){let q={address:u,after:i||(a?Jp:"")},L=await t.call("smt_getAccountHistory",q,T),$=Kb(L,u);X($.every(({cursor:F},H)=>F>($[H-1]?.cursor??i)),"its entries are out of order"),X(al(L.next)&&L.next>=($.at(-1)?.cursor??i),"its next page is malformed"),p={entries:$,next:L.next}}let{entries:E,next:O}=p,P=E.findIndex(q=>!s||y(q)===s);if(P<0){if([i,p]=[O,void 0],E.length===0)return;continue}let W=await b(E[P],T);return W?([i,p,w]=[W.cursor,{entries:E.slice(P+1),next:O},0],W):void 0}}function _(T){if(p=void 0,g=nr(T,"pruned","undone","invalid_params")?g+1:0,g<$T)return Tt(T);if(!nr(T,"pruned")&&i!==d){i=d;return}let{kind:E,message:O,details:P}=T,W='. Use a node with an archive, or pass "oldest" as `after` to accept a part';throw new M(E,E==="pruned"?O+W:O,!1,P)}for(let T=new ve(n,1/0);;){let E=await t.repeat(()=>A(T).catch(_),T);g=0,E?(d=i,yield o(E),T=new ve(n,1/0)):await t.until(uu(qT),T)}}function Kb({entries:t},e){return X(Array.isArray(t)&&t.length<=NT,"its entries are malformed"),t.map(r=>{let{id:o,direction:n,counterparty:s,stage:a,cursor:i,returned:l=!1,collected:f=!1}=r,c=qe(r.memo),u=new Date(dt(r,"time"));X(!Number.isNaN(u.getTime()),"an entry has no time"),qe(o,32),ue(s,cn(e));let p=typeof l=="boolean"&&typeof f=="boolean",d=(n==="in"||n==="out")&&typeof a=="string"&&/^[a-z_]{1,32}$/.test(a);X(p&&d&&al(i)&&c.length<=Ba,"an entry is malformed");let g=S=>r[S]===void 0?void 0:Ge(r,S),w={amount:Ge(r,"amount"),fee:g("fee")??0n,seq:Ge(r,"seq"),epoch:g("epoch")},y=r.refusal!==void 0&&{refusal:{kind:dt(r.refusal,"kind"),text:dt(r.refusal,"text")}};return{id:o,direction:n,counterparty:s,...w,time:u,memo:c,memoText:_o(c),stage:a,returned:l,...y,collected:f,adjusted:r.adjusted===!0,...Number.isInteger(r.network)&&{network:r.network},cursor:i}})}var WT="smt 2026-12-28 login",VT=72,vu=class{#e;#t;#r=new Map;constructor(e,r){this.#e=e,this.#t=r}request(e,r,{signer:o,needsLogin:n},s,a){if(!o)return this.#t.request(e,r,s,a);let i=le(Qt(o)),l=(u,p)=>{let d=g=>{if(!g.is("login_required","bad_login"))return a(g);this.#o(i,u),p(g)};return this.#t.request(e,r,s,d,u?.hex)},f=async()=>{let u=this.#n(i)??{generation:this.#t.generation,signing:this.#s(o)};this.#r.set(i,u);try{u.hex=await u.signing,this.#t.expect(u.generation),l(u,a)}catch(p){this.#o(i,u),a(ss(p))}},c=this.#n(i);return c?.hex?l(c,f):n?(f(),()=>{}):l(void 0,f)}#n(e){let r=this.#r.get(e);return r?.generation===this.#t.generation?r:void 0}#o(e,r){this.#r.get(e)===r&&this.#r.delete(e)}async#s(e){let[{generation:r},o]=[this.#t,We(this.#t.host)],{hash:n}=await this.#e.network(),s=Dr(await this.#e.call("smt_getChallenge"),"challenge");if(this.#t.expect(r),s.length!==VT||!le(s).startsWith(n))throw He("it has no challenge for this network");let a=he(s,Qt(e),Se(4,o.length),o);return le(await this.#t.until(ya(e,WT,a),new ve({},1/0)))}};function GT(t){let[e,r]=[String.fromCharCode(...t.list(12,()=>t.number(1))),t.number(1)];return X(/^[A-Za-z]+$/.test(e)&&r<=18,"its currency is invalid"),{name:e,decimals:r}}function zT(t){let[e,r]=[t.number(4),le(t.take(32))],[o,n]=[t.u64(),t.number(1)],s=t.list(3**Xi,()=>t.take(48).subarray(8,40));return{network:e,hash:r,fee:o,level:n,lastHeaders:s}}var KT=2**31,Xb=296,XT=1024,YT=2**22,Yb=["value","development","value","test"],il=class{hash;network;kind;address_prefix;level;prices;currency;fee;isDevelopment;isClosed;epochMs;hasProofs;verifyingKey;ancestors=[];#e;#t=new Map;#r=new Map;constructor(e,r,o){Ur(this);let n=wo(e,"gens"),s=new Ve(n);this.network=s.number(4);let a=s.number(1);if(X(a<Yb.length,"its purpose is unknown"),a===2||a===3&&s.number(1)===1){let[b,A]=[s.take(Xb),s.take(s.number(1)?Xb:0)];this.verifyingKey={bytes:he(b,A),hash:o}}this.hasProofs=o.some(b=>b!==0),this.kind=Yb[a],this.address_prefix=Di[this.kind],this.isDevelopment=this.kind==="development"&&this.network>=KT,this.level=s.number(1),X(this.level<=Xi,"it has too many shards");let i=3**this.level;this.epochMs=s.number(4),this.#e=s.list(i,()=>s.list(No,()=>s.take(Ap))),X(this.#e.length===i&&this.#e.every(({length:b})=>b>=3),"a shard has no committee");let l=s.list(YT,()=>(s.take(32),s.u64())),f=()=>s.list(No*3**Xi,()=>s.take(32));f(),s.take(22),s.number(1)===1&&(this.prices={fee:s.u64(),unitPrice:s.u64(),unitsMax:s.number(4)}),this.fee=this.prices?.fee??0n,f();let c=()=>s.isAtEnd?void 0:s.number(1),u=c();this.isClosed=u===1;let p=this.isClosed?c():u;p===2&&(this.currency=GT(s));let d=p===2?c():p;d===3&&s.take(640);let g=d===3?c():d;if(X(g===void 0||g===4,"it has more than it should"),g===4){this.ancestors=s.list(XT,()=>zT(s));for(let b of s.list(i,()=>new Ve(s.take(80).subarray(32))))l.push(b.u64());s.take(45*s.number(1))}s.end();let w=l.reduce((b,A)=>b+A,0n),y=zi(Ae("smt 2026-11-20 genesis file",n)),S=Ta([BigInt(this.network),...y,St(r),w,St(o)]);this.hash=le(Lo(S,32))}verifyReceipt(e){return Ki("bad_receipt","the receipt proves nothing",()=>{let r=Jt(e)?e:qe(e);return sl(r)?An(r,this):Ia(r,this)})}feeOf(e){return(this.ancestors.find(({network:r})=>r===e.network)??this).fee}registry(e){let r=this.#r.get(e)??ZT(this.level,e);return this.#r.set(e,r),r}succession(e){let r=this.#t.get(e);if(!r){let o=he(Se(4,this.network),Se(1,this.level),Se(4,e));r=new nu(new ou(o,this.#e[e])),this.#t.set(e,r)}return r}};function Fa(t,e){let r=Ki("wrong_network","the endpoint's genesis cannot be verified",()=>{let{file:o,root:n,verifying_key_hash:s}=t;return X(o!==void 0,"the reply does not contain the genesis file"),new il(Jt(o)?o:qe(o),qe(n,32),s===void 0?new Uint8Array(32):qe(s,32))});if(e===void 0||r.hash===e.toLowerCase())return r;throw new M("wrong_network",`the endpoint belongs to another network, whose genesis hash is ${r.hash}`)}function ZT(t,e){for(let[r,o]=[0,0];;r++){let n=Ae("smt 2026-12-22 built-in object",he(Se(1,t),Se(4,e),Se(4,r))).subarray(0,16),s=he(n,n.map(a=>~a));if($e(s,t)===e&&++o===2)return s}}var[JT,QT,eE,tE,rE]=[1,2,3,12,13],Zb=524288,Qp=64e3,oE=6e7,ll=t=>le(Ae("smt 2026-12-22 program",t));async function Jb(t,e,r,o){if(!Jt(e)||le(e.subarray(0,4))!=="0061736d")throw new M("invalid_value","a module is a Uint8Array with WebAssembly, as `smt-node object build` makes it");if(e.length>Zb)throw new M("invalid_value",`the module has ${e.length} bytes; at most ${Zb} are allowed`);let[n,s]=[ll(e),kn(o)],a=await Au(t,r,s);if(await nE(t,n,s))return n;let[i,l]=[xa(n,"a program's hash"),Math.ceil(e.length/Qp)];for(let f=0;f<l;f++)await a(JT,i,f,e.subarray(f*Qp,(f+1)*Qp));return await a(QT,i,l),n}async function Qb(t,e,r,o,n){let[s,a]=[xa(e,"a program's hash"),kn(n)],{address_prefix:i}=await t.network(a),l=n?.near===void 0?void 0:ue(n.near,i),f=await Au(t,r,a,l),c=o(i),u=await f(eE,s,...l||c.length>0?[Fo(c)]:[],...l?[l]:[]);if(u.length!==34||u[0]!==88||u[1]!==32)throw new M("unexpected_answer","the registry has answered no address");return at(Do(u),i)}async function ew(t,e,r,o,n){let s=kn(n),{address_prefix:a}=await t.network(s),i=[ue(e,a),ue(r,a)];await(await Au(t,o,s,i[0]))(tE,...i)}async function tw(t,e,r,o,n){let[s,a]=[pe.u64.write(r,""),kn(n)],i=ue(e,(await t.network(a)).address_prefix);await(await Au(t,o,a,i))(rE,i,s)}function nE(t,e,r){return t.repeat(async()=>{try{return ll(Dr(await t.call("smt_getProgram",{program:e}),"module"))===e}catch(o){if(o instanceof M&&o.is("unknown_program"))return!1;throw o}},r)}async function em(t,e,r){let o=await t.network(e),{level:n,address_prefix:s}=o,a=await t.repeat(async()=>{if(r)return $e(r,n);let i=await t.call("smt_nodeInfo"),l=n===0?[]:dt(i,"shard").split(".");if(l.length!==n||!l.every(f=>/^[012]$/.test(f)))throw He("it names no shard of this network");return l.reduce((f,c)=>3*f+Number(c),0)},e);return at(o.registry(a),s)}async function Au(t,e,r,o){let n=await em(t,r,o);return async(s,...a)=>{try{return(await t.calls().make(e,{...xu(n,s,a),fuel:oE},r)).answer}catch(i){throw i instanceof M&&i.kind==="no_gas"&&(i.message+="; in code, buy gas for the signer's key with `wallet.buyGas`"),i instanceof M&&["state_full","too_few_units"].includes(i.kind)&&(i.message+="; buy storage for the signer's key with `wallet.buyStorage` or `smt-node object fund`"),i}}}var sE=200,aE=10,Tu=class{#e;#t;#r=new Set;#n=new Map;#o=new Map;#s=new Set;#a=!1;constructor(e,r){this.#t=r,this.#e=e}add(e){let r={...e,start:0,refusals:0};return this.#r.add(r),this.#e.isClosed?queueMicrotask(()=>this.#p(r,Nr())):this.#l(r),()=>this.#p(r)}get isEmpty(){return this.#r.size===0}opened(){for(let e of this.#r)this.#l(e)}lost(){this.#n.clear(),this.#o.clear(),this.#a=!1;for(let e of this.#r)e.id=void 0}endAll(e){for(let r of[...this.#r])this.#p(r,e)}notified(e){this.#f(e),this.#a=e.more===!0,this.#c()}patched({subscription:e,ordinal:r,patch:o,more:n}){let s=this.#n.get(e);s&&this.#u(s,()=>{s.answer=Qy(s.answer??new Uint8Array,o),this.#i(s,{ordinal:r,answer:s.answer.slice()})}),this.#a=n,this.#c()}#f({subscription:e,closed:r,event:o}){let n=this.#n.get(e);if(!n)return;if(r==="finished")return this.#p(n,new M("pruned","the node no longer has what comes next"));if(r!==void 0)return this.#g(n,new M(r==="behind"?r:"ended","the node has ended the subscription"));let{signer:s,needsLogin:a}=n.login;if(!s||a||o?.error?.data?.kind!=="login_required")return this.#u(n,()=>this.#i(n,o));n.login={signer:s,needsLogin:!0},this.#l(n)}#i(e,r){if(e.object===void 0)return e.event(r);e.check?.(r),this.#o.set(e,{event:r,ordinal:Ge(r,"ordinal")}),this.#s.delete(e)}#c(){if(this.#a||this.#o.size===0)return;let e=new Set([...this.#s].map(({object:o})=>o)),r=new Map;for(let[o,{event:n,ordinal:s}]of this.#o)e.has(o.object)||(s>(r.get(o.object)??-1n)&&r.set(o.object,s),this.#o.delete(o),o.hasDelivered=!0,this.#u(o,()=>o.event(n)));for(let o of this.#r){let n=r.get(o.object);n!==void 0&&!this.#s.has(o)&&ho(o.confirmed,n)}}#u(e,r){try{r()}catch(o){this.#g(e,o instanceof M&&o.retryable?o:He("an event is malformed"))}}#l(e){if(this.#m(e),!this.#e.isOpen)return;let{start:r}=e,o=a=>e.start===r&&this.#d(e,a),n=({subscription:a})=>{if(typeof a!="string"||this.#n.has(a))return o(He("it names no new subscription"));if(e.start!==r)return this.#x(a);Object.assign(e,{id:a,reportAt:void 0,refusals:0}),this.#n.set(a,e)},s=e.request();e.object=s?.topic==="answer"?String(s.address).toLowerCase():void 0,this.#t.request("smt_subscribe",s,e.login,n,o)}#d(e,r){if(!(r.retryable||r.is("connection_full")&&e.refusals++<aE))return this.#p(e,r);this.#g(e,r),r.is(...xs)&&Date.now()>(e.reportAt??=Date.now()+Pa)&&(e.reportAt=void 0,ho(e.failed,r))}#g(e,r){this.#m(e);let o=Mp(this.#e,r,sE);this.#r.has(e)&&(e.timer=setTimeout(()=>this.#l(e),o))}#p(e,r){this.#r.delete(e)&&(this.#m(e),this.#s.delete(e)&&queueMicrotask(()=>this.#c()),r&&ho(e.failed,r))}#m(e){e.start++,this.#o.delete(e),e.hasDelivered&&this.#r.has(e)&&this.#s.add(e),clearTimeout(e.timer),this.#n.delete(e.id)&&this.#x(e.id),e.id=e.answer=void 0}#x(e){let r=()=>{};this.#e.isOpen&&this.#e.request("smt_unsubscribe",{subscription:e},r,r)}};var iE=0,Tn=class{number=iE++;#e;#t;#r;#n;#o;#s=new wu(this);#a;#f=[];#i;constructor(e,r={}){Ur(this);let o=[...new Set([e].flat().map(lE))];if(o.length===0)throw new M("invalid_value","a connection needs at least one endpoint");if(typeof r!="object")throw new M("invalid_value","the second argument has the options, such as { genesis }");let n=r.WebSocket??globalThis.WebSocket;if(!n)throw new M("not_available","this Node has no WebSocket: start it with --experimental-websocket, or pass one in the options");this.#e={...r},this.#i=r.network instanceof il?r.network:void 0;let s=this.#i?.hash??r.genesis;this.#t=s===void 0?void 0:le(xa(s,"a genesis hash")),this.#r=new fu(o,n,this.#t,{opened:()=>{this.#o.opened(),ho(r.status,!0)},lost:()=>{this.#o.lost(),ho(r.status,!1)},hasSubscriptions:()=>!this.#o.isEmpty,notified:a=>this.#o.notified(a),patched:a=>this.#o.patched(a),unusable:a=>this.#o.endAll(a)}),this.#n=new vu(this,this.#r),this.#o=new Tu(this.#r,this.#n),this.#a=new gu(this,this.#r,this.#s)}get endpoints(){return this.#r.endpoints}async call(e,r={},o={}){let n=new ve(o,1/0);n.check();let s=()=>{};return n.race(new Promise((a,i)=>s=this.#n.request(e,r,o,a,i))).finally(s)}insist(e,r={},o={}){return this.repeat(()=>this.call(e,r,{signer:o.signer}),o)}async repeat(e,r){return sb(this.#r,e,new ve(r))}until(e,r){return this.#r.until(e,r)}leave(e){this.#r.leave(e)}info(e){return this.insist("smt_nodeInfo",{},e)}async network(e){if(this.#r.isClosed)throw Nr();if(this.#i)return this.#i;let r=0,o=s=>{throw s instanceof M&&s.is("wrong_network","no_genesis")&&++r<this.endpoints?He(s.message):s},n=await this.repeat(()=>this.#c().catch(o),e);if(this.#t===void 0&&!n.isDevelopment){let s="pass its genesis hash, from a source that you trust: new Connection(endpoints, { genesis })";throw new M("no_genesis",`this is no development network, so ${s}`)}return this.#i??=n,this.#r.genesis=this.#i.hash,this.#i}#c=Oa(async()=>{let e=a=>this.call("smt_getGenesis",a).catch(Tt),{genesisFile:r}=this.#e,o=await e({}),n=this.#f[this.#r.generation%this.endpoints]??=new Ma,s=r?{...o,file:r}:await n.finish(o,e);if(s.file!==void 0)return Fa(s,this.#t);throw new M("no_genesis","the endpoint does not send the genesis file; pass it as the option `genesisFile`")});async newId(e,r){return this.#s.newId(e,new ve(r))}async verifyReceipt(e,r){return(await this.network(r)).verifyReceipt(e)}history(e,r){return $b(this,e,r)}changes(e,r){return Vb(this,e,r)}async newestCursor(e,r){return Wb(this,e,r)}incoming(e,r){return Su(this,e,r)}subscribe(e,r,o,n={}){return this.follow({request:e,event:r,failed:o,login:n})}follow(e){return e.login.signer&&Qt(e.login.signer),this.#o.add(e)}publish(e,r,o){return Jb(this,e,r,o)}create(e,r,o){return this.createWith(e,r,pe.tuple(),[],o)}createWith(e,r,o,n,s){return Qb(this,e,r,a=>o.write(n,a),s)}handOver(e,r,o,n){return ew(this,e,r,o,n)}async gas(e,r){return ue(e),this.repeat(async()=>ku(await this.call("smt_getResources",{address:e})),r)}giveGas(e,r,o,n){return tw(this,e,r,o,n)}link(){return this.#r}calls(){return this.#a}close(){this.#r.close(),this.#o.endAll(Nr())}};function lE(t){try{let e=new URL(t);if(e.hash="",/^(ws|http)s?:$/.test(e.protocol))return e.href.replace(/^http/,"ws")}catch{}throw new M("invalid_value","an endpoint is a URL that begins with ws://, wss://, http:// or https://")}var fE=["signed","payment","message","reply","call","schedule"];function rw(t){let[e,r]=[dt(t,"origin"),gs(t,"log")];if(!fE.includes(e)||r.some(o=>typeof o!="string"))throw He("an operation is malformed");return{id:dt(t,"id"),ordinal:Ge(t,"ordinal"),origin:e,caller:dt(t,"caller"),seq:Ge(t,"seq"),method:Ji(t,"method"),arguments:Dr(t,"arguments"),time:Number(Ge(t,"time_us"))/1e3,amount:t.amount===void 0?0n:Ge(t,"amount"),...Eu(t),events:gs(t,"events").map(uE),log:r,sent:gs(t,"sent").map(cE),...t.gas!==void 0&&{gas:Ge(t,"gas")},...t.payer==="caller"&&{payer:"caller"}}}function Eu(t){if(t.error===void 0)return{answer:Dr(t,"answer")};let e=M.from(t.error);if(e.is("bad_reply"))throw e;return{error:e}}function uE(t){let e={object:dt(t,"object"),name:dt(t,"name"),bytes:Dr(t,"value")};try{return{...e,value:Do(e.bytes)}}catch{return{...e,value:void 0}}}function cE(t){return{id:dt(t,"id"),from:dt(t,"from"),to:dt(t,"to"),amount:Ge(t,"amount"),...t.method!==void 0&&{method:Ji(t,"method")},reply:t.reply===!0}}var dE=1024;function Cu(t,{newestOnly:e=!1}={}){let r=(o={})=>pE(t(),e,o);return{watch(o,n){let[s,a]=[!1,!1],i=f=>a&&f.is("closed")||console.error(f),l=t()(f=>{a=!0,s||ho(o,f)},f=>s||ho(n??i,f));return()=>{s=!0,l()}},values:r,[Symbol.asyncIterator]:()=>r()}}async function*pE(t,e,r){let o=[],n,s=()=>{},a=i=>{e&&(o.length=0),o.push(i)>=dE&&(n?.(),n=void 0),s()};try{for(;;){let i=new ve(r,1/0);o.length===0?(n??=t(f=>a({value:f}),f=>f.retryable||a(f)),await i.race(new Promise(f=>s=f))):i.signal?.aborted&&i.check();let l=o.shift();if(l instanceof M)throw l;yield l.value}}finally{n?.()}}var mE=400;async function ow(t,e,r,o){let[n,s]=[new ve(o),{...e,signed:!0}],a=u=>{let p=`the call has run, but not all its messages have an outcome: ${u}`;return new M("messages_pending",p,!1,s)},i=async()=>{let u=await t.call("smt_getTrace",e,r).catch(d=>{if(d.is("unknown_operation"))return{progress:"pending"};throw d}),p=u.refusal&&["kind","text"].map(d=>dt(u.refusal,d));return{progress:dt(u,"progress"),refusal:p}},l=async()=>{for(;;){let u=await t.repeat(i,n);if(u.progress!=="pending")return u;await n.sleep(mE)}},{progress:f,refusal:c}=await l().catch(u=>{throw a(u.message)});if(c){let[u,p]=c,d=`the call has run, but a message was refused with ${u}: ${p}`;throw new M("message_refused",d,!1,{...s,refusal:u}).copy({final:!0})}if(f!=="complete")throw a("they are too many")}var hE=8e3,tm=t=>le(Ae("smt 2026-12-22 object payment",Re(t)));function Pu(t,e,r,o){let n={id:r.id,object:r.payee,timeout_ms:hE},s=async()=>{let{receipt:a}=await t.call("smt_getOutcome",n,o);return gE(e,r,a,{refuseClosed:!0})};return t.repeat(()=>s().catch(Tt),o)}function gE(t,{id:e,payer:r,payee:o},n,s){let a=An(qe(n),t,ue(o),s),i=a.id===tm(e)&&a.payer===o&&a.payee===r;return X(i&&(a.answer||a.refusal),"the outcome is of another payment"),a}function Ou(t,{answer:e,refusal:r,receipt:o}){if(!r)return{...t,stage:"credited",answer:e,replyReceipt:o};let[{kind:n,text:s},{id:a}]=[r,t];return new M(n,s||n,!1,{id:a},void 0,!0).copy({final:!0})}var fl=1e3,xE=400,yE=16,bE=3,wE=["seq_used","seq_conflict","void","id_used"],Bu=class{constructor(e,r,o){this.network=r;this.#e=e,this.#t=o,this.#r=Qt(o),this.address=at(Sn(this.#r),r.address_prefix)}network;address;#e;#t;#r;#n=0n;balance(e){let r=async()=>{let o=await this.#e.call("smt_getAccount",{address:this.address},e).catch(n=>{if(!nr(n,"unknown_account"))throw n;return{balance:"0",next_seq:"0"}});return this.#a(o).balance};return this.#e.repeat(()=>r().catch(Tt),e)}async checkFunds(e,r){let o=[];for(let n of e){let s=r();o.push(await this.#e.repeat(()=>this.#s(n,s),s))}this.#f({...o[0],unused:o.flatMap(({unused:n})=>n)}),this.#o(e.flat())}async settle(e,r){let o=e.some(({terms:i})=>i.memo.length>el),[n,s]=[o?xE:fl,0],a=async()=>{let i=Wo(e).length,l=await this.#s(e,r);this.#f(l);let f=Wo(l.unused).slice(0,n);if(f.length===0){if(Wo(e).length<i)return;throw Ea("pending","the endpoint says that the id is used, but has no receipt yet")}let c=await this.#i(f,l.nextSeq,r),u=await this.#c(f,r).catch(d=>(nr(d,"rate_limited")||(n=Math.max(f.length>>1,yE)),[d]));this.#u(f,u),f.filter((d,g)=>nr(u[g],"too_old")).forEach(nw);for(let[d,g]of f.entries())nr(u[d],"ended")&&(g.outcome=new M("ended",u[d].message));if(Wo(f).length===0)return;if(c&&++s%bE===0)throw He("it has caused too many signatures in vain");let p=u.find(d=>d instanceof Error);if(nr(p,...wE))throw Ea(p.kind,p.message);Tt(p??Ea("pending","the endpoint has sent no receipt"))};for(;Wo(e).length>0;)await this.#e.repeat(a,r);this.#o(e)}#o(e){let r=e.map(({outcome:o})=>o).find(o=>o instanceof M);r&&this.#e.leave(r)}async#s(e,r){let o=Wo(e),n={address:this.address,ids:o.map(({id:l})=>l)},s=await this.#e.call("smt_getRequests",n,r).catch(Tt),a=gs(s,"requests");if(a.length!==o.length)throw He("it has not one state for each id");this.#u(o,a);let i=[];for(let[l,f]of o.entries()){if(f.outcome)continue;let{state:c}=a[l];c==="too_old"&&nw(f),!f.outcome&&(c==="unused"||c==="too_old")&&i.push(f)}return{...this.#a(s,i.length>0),unused:i}}#a(e,r=!0){let o={balance:Ge(e,"balance"),nextSeq:Ge(e,"next_seq")};if(!r||o.nextSeq>=this.#n)return o;throw new M("behind","the endpoint has not applied the account's last payment",!0)}#f({balance:e,unused:r}){let o=r.reduce((i,{terms:l})=>i+l.amount,0n),n=BigInt(r.length)*this.network.fee;if(e>=o+n)return;let s=r.length===1?`the payment needs ${o} and a fee of`:`the ${r.length} payments need ${o} and fees of`,a=`the account has ${e}, ${s} ${n}; repeat with the same id when it has enough, or cancel the id`;for(let i of r)i.outcome=new M("insufficient_funds",a)}async#i(e,r,o){let n=!1;for(let[s,a]of e.entries()){let{id:i,terms:l,attempt:f}=a,c=r+BigInt(s);if(f?.seq===c)continue;o.check();let u=fb(this.network.network,this.#r,c,l,i),p=await ya(this.#t,Lp,u).catch(d=>Promise.reject(ss(d)));a.attempt={seq:c,bytes:p},a.isSigned=n=!0}return n}async#c(e,r){let o=e.map(({attempt:a})=>le(a.bytes)),n=(a,i)=>cu(()=>this.#e.call(a,{...i,wait:"final"},r),r);return o.length===1?[await n("smt_submitTransaction",{payment:o[0]})]:gs(await n("smt_submitTransactions",{payments:o}),"outcomes").map(a=>a?.error?M.from(a.error):a?.result)}#u(e,r){let o;for(let[n,s]of e.entries())try{r[n]?.receipt!==void 0&&this.#l(s,r[n].receipt)}catch(a){o=a}if(o)throw He(`a receipt proves nothing: ${o.message}`)}#l(e,r){let o=Ia(qe(r),this.network,e.attempt?.bytes);X(o.payer===this.address&&o.requestId===e.id,"it is of another request"),e.outcome=o,o.seq>=this.#n&&(this.#n=o.seq+1n)}},Wo=t=>t.filter(({outcome:e})=>!e);function nw(t){tl(t.terms)!=="revoked"&&(t.outcome=new M("too_old","the endpoint has forgotten the time of this id, so the id may have paid. Revoke it, and use a new one only if the archive's export shows no other payment with it between your order and the revocation, across restarts of the network too. If the id is fresh, this device's clock is behind: make ids with `connection.newId`"))}var sw=64,cw={final:[],snapshotted:["snapshotted","credited","proven"],credited:["credited","proven"]},aw=new WeakMap,En=class{#e;#t;#r;#n;constructor(e,r){Ur(this),this.#e=e,this.#t=r,this.#r=Sn(Qt(r))}async address(e){return(await this.#s(e)).address}async balance(e){let r=new ve(e);return(await this.#s(r)).balance(r)}async fee(e){return(await this.#s(e)).network.fee}async payable(e){let r=new ve(e),[o,n]=[await this.balance(r),await this.fee(r)];return o>n?o-n:0n}async pay(e,r,o={}){fw(o,"the third argument of `pay` has options, such as `{ memo }`"),o.wait!==void 0&&uw(o.wait);let n=new ve(o),s,a;try{o.id!==void 0&&(s=qo(o.id));let{network:l,address:f}=await this.#s(n),c=this.#a({payee:e,amount:r,memo:o.memo},l.address_prefix);s??=await this.#e.newId(f,n),a={id:s,terms:c,isSigned:!1}}catch(l){throw wn(ss(l),{id:s,isSigned:!1})}let[i]=await this.#i([a],o.wait,()=>n);if(i.error)throw i.error;return i.payment}async payMany(e,r={}){fw(r,"the second argument of `payMany` has options, such as `{ timeout }`");let{network:o}=await this.#s(r),n=this.#f(e,o.address_prefix);return this.#i(n,void 0,()=>new ve(r))}cancel(e,r){return this.#l(e,"cancelled",r)}revoke(e,r){return this.#l(e,"revoked",r)}async reach(e,r,o){if(uw(r),r==="final")return e;let n=new ve(o);if(er(ue(e.payee))){let a=Ou(e,await Pu(this.#e,await this.#e.network(n),e,n));if(a instanceof M)throw a;return a}let s=async()=>{let{id:a,stage:i}=await this.#e.call("smt_submitTransaction",{payment:e.bytes,wait:r},n);if(a!==e.id||!cw[r].includes(i))throw He(`it does not say that the payment is ${r}`)};return await this.#e.repeat(()=>s().catch(Tt),n),{...e,stage:r}}async receipt(e,r){if(!hs(e)||e.length!==64)throw new M("invalid_value","the id of a payment has 64 hex digits");let o=new ve(r),{network:n}=await this.#s(o),s=async()=>{let a=n.verifyReceipt((await this.#e.call("smt_getReceipt",{id:e},o)).receipt);if(a.id!==e.toLowerCase())throw He("the receipt is of another payment");return a.receipt};return this.#e.repeat(()=>s().catch(a=>nr(a,"bad_receipt")?Tt(a):Promise.reject(a)),o)}async*history(e){yield*this.#e.history(await this.address(e),e)}incoming(e){return Su(this.#e,()=>this.address(new ve(e,1/0)),e)}async faucet(e,r){e!==void 0&&pe.u64.write(e,"");let o=new ve(r);await this.#e.call("smt_faucet",{address:await this.address(o),amount:e?.toString()},o)}buyGas(e,r,o){return this.#o(e,r," gas",o)}buyStorage(e,r,o){return this.#o(e,r,"",o)}async#o(e,r,o,n={}){let s=new ve(n),{address_prefix:a}=await this.#e.network(s),i=ue(e,a),l=n.near===void 0?void 0:ue(n.near,a),f=await em(this.#e,s,er(i)?i:l),c=at(i,a).slice(a.length+1)+o,{timeout:u,signal:p}=s;return this.pay(f,r,{memo:c,id:n.id,timeout:u,signal:p})}async#s(e){let r=await this.#e.network(e);return this.#n??=new Bu(this.#e,r,this.#t)}#a({payee:e,amount:r,memo:o=""},n){try{let s=ue(e,n);if(we(s,this.#r))throw new M("invalid_terms","payer and payee are one account");if(pe.u64.write(r,n),r===0n)throw new M("invalid_terms","the amount is 0");if(typeof o!="string"&&!Jt(o))throw new M("invalid_value","a memo is a text or a Uint8Array");let a=typeof o=="string"?We(o):Uint8Array.from(o),i=ib(s,a);if(a.length<=i)return{payee:s,amount:r,memo:a};throw new M("invalid_terms",`a memo has at most ${i} bytes, not ${a.length}`)}catch(s){throw s.copy({final:!0})}}#f(e,r){if(!Array.isArray(e))throw new M("invalid_value","`payMany` takes an array of payouts");let o=new Set;return Array.from(e,(n,s)=>{try{let a=qo(n?.id);if(o.has(a))throw new M("invalid_value","an earlier payout has the same id");return o.add(a),{id:a,terms:this.#a(n,r),isSigned:!1}}catch(a){let{kind:i,message:l,final:f}=a,c={index:String(s)};throw new M(i,`payout ${s}: ${l}`,!1,c).copy({final:f})}})}async#i(e,r,o){let n=await this.#s(),s=Array.from({length:Math.ceil(e.length/fl)},(l,f)=>e.slice(f*fl,(f+1)*fl)),a=[],i=l=>iw(e,l);s.length>1&&await n.checkFunds(s,o).catch(i);for(let l of s){let f=o();Wo(l).length>0&&await this.#c(n,f,()=>n.settle(l,f)).catch(i);let c=u=>this.#u(u,r,f).then(p=>({payment:p}),p=>({error:wn(p,u)}));for(let u=0;u<l.length;u+=sw)a.push(...await Promise.all(l.slice(u,u+sw).map(c)))}return a}async#c({address:e},r,o){let n=aw.get(this.#e)??new Map;aw.set(this.#e,n);let s=n.get(e)??Promise.resolve(),a=this.#e.until(s,r).then(o),i=Promise.allSettled([s,a]).then(()=>{n.get(e)===i&&n.delete(e)});return n.set(e,i),a}async#u(e,r,o){let n=lw(e);Ra(n,e.terms);let s=er(e.terms.payee),a=r??(s?"credited":"final");return this.reach(n,a,o).catch(i=>{let l={id:n.id};if(i.final)throw i;if(s)throw Mo("repeat with the same id to get the object's reply",i,l);let f=`the payment is final, but waiting until it is ${a} has failed`;throw new M("paid",`${f}: ${i.message}`,!1,l,"final")})}async#l(e,r,o){let n=new ve(o),s=lb(this.#r,r),a={id:qo(e),terms:s,isSigned:!1};if(await this.#s(n).then(l=>l.settle([a],n)).catch(l=>iw([a],l)),a.outcome instanceof M)throw wn(a.outcome,a);let i=lw(a);return{...i,state:tl(i)}}};function iw(t,e){let r=ss(e),o="the payment may still happen, so repeat with the same id, or cancel the id";for(let n of Wo(t))n.outcome=n.isSigned||r.is("timeout")?Mo(o,r):r}function lw({id:t,outcome:e,isSigned:r}){if(e instanceof M)throw e;let o=le(qb(Re(e.receipt)).bytes);return{...e,requestId:t,stage:"final",bytes:o,replayed:!r}}function fw(t,e){if(typeof t!="object"||t===null||Jt(t))throw new M("invalid_value",e)}function uw(t){if(!Object.hasOwn(cw,t))throw new M("invalid_value",'the stage to wait for is "final", "snapshotted" or "credited"')}var kE=/^[0-9a-f-]{32,36}( repeated)?$/i,rm=new Map,Da=class{#e;constructor(e,r){this.#e=`smt open id ${le(Dp(r,We(e)))}`}get id(){return this.#t()?.split(" ")[0]}begin(e){let r=this.id;return this.#r(r?`${r} repeated`:e),r??e}close(e){this.id===e&&this.#r(void 0)}abandon(e){this.#t()===e&&this.#r(void 0)}#t(){return dn(this.#e,kE)??rm.get(this.#e)}#r(e){rm.delete(this.#e);try{e?localStorage.setItem(this.#e,e):localStorage.removeItem(this.#e)}catch{rm.set(this.#e,e)}}};var _E=250,Ru=class{#e;#t;#r;constructor(e,r){if(Ur(this),!/^https?:\/\//.test(r)||!URL.canParse(r))throw new M("invalid_value","a wallet's URL begins with https://");this.#e=e,this.#t=new URL("#site",r)}connect(e){return this.#o(e,async(r,o)=>{let{publicKey:n}=await o({connect:r.hash});return ba(qe(n,32),r.address_prefix)})}addAsset(e,r){return this.#o(r,async({hash:o},n)=>{await n({request:Hr({network:o,asset:e})})})}async pay(e,r,o={}){if(typeof r!="bigint"||r<=0n)throw new M("invalid_value","the amount is a bigint above 0");let{memo:n,asset:s,id:a}=o;return this.propose({payee:e,amount:r,memo:n,asset:s,id:a},o)}propose(e,r){return this.#n(e,r,async(o,n,{receipt:s})=>{let a=o.verifyReceipt(s);if(X(a.requestId===$o(n),"the receipt is of another request"),Ra(a,vn(n)),!er(ue(a.payee)))return a;let i=await Pu(this.#e,o,a,new ve),l=Ou(a,i);if(l instanceof M)throw l;return l})}call(e,r={}){let{object:o,method:n,payer:s,id:a}=e,i={payee:o,method:n,arguments:e.arguments,ownGas:s==="caller",id:a};return this.#n(i,r,async(l,f,c)=>{let u=qe(c.publicKey,32),p=xb(l,{...e,id:$o(f)},u,c);return this.#e.calls().recordOrdinal(o,p.ordinal),p})}#n(e,r,o){return this.#o(r,async(n,s)=>{let a={...e,network:n.hash};Hr(a);let i=new Da(this.#t.origin,vn(a)),l=a.id??=i.begin(await this.#e.newId(a.payee));try{let f=await s({request:Hr(a)}),c=await o(n,a,f).catch(SE);return i.close(l),c}catch(f){let c=f;throw(c.final||c.is("abandoned"))&&i.close(l),c.details.signed===!1&&i.abandon(l),wn(c,{id:l,isSigned:c.details.signed!==!1})}})}async#o(e,r){let o=new ve(e,1/0);if(this.#r?.closed===!1)throw this.#r.focus(),new M("wallet_busy","the wallet's window is still open for another request");let n=globalThis.open?.(this.#t,"_blank","popup,width=420,height=760");if(!n)throw new M("window_blocked","the wallet's window opens only right after a click");let s=new om(this.#r=n,this.#t.origin);try{let a=await this.#e.network(e);return await r(a,i=>s.send(i,o))}finally{s.end(),this.#r===n&&(this.#r=void 0)}}};function SE(t){if(t instanceof M&&t.final)throw t;let e=t instanceof M?t:new M("bad_reply",String(t));throw Mo("the wallet's reply is not verified, so repeat the request",e)}var om=class{#e;#t;#r=new AbortController;#n=!1;#o=!1;#s;constructor(e,r){[this.#e,this.#t]=[e,r];let o=({source:n,origin:s,data:a})=>{n!==e||s!==this.#t||(a==="ready"?this.#n=!0:this.#s??=Object(a))};addEventListener("message",o,{signal:this.#r.signal})}async send(e,r){await this.#a(()=>this.#n,r).catch(s=>{throw(s.is("closed")?new M("declined",s.message):s).copy({details:{signed:!1}})}),this.#e.postMessage(e,this.#t),this.#o=!0,await this.#a(()=>this.#s,r).catch(s=>{throw Mo("the user may have approved the request, so repeat it",s)});let{error:o}=this.#s;if(!o)return this.#s;let n={signed:o.signed!==!1};throw new M(String(o.kind),String(o.message),!1,n)}end(){this.#r.abort(),this.#o||this.#e.close()}async#a(e,r){for(let o=!1;!e();await r.sleep(_E)){if(o)throw new M("closed","the wallet's window was closed");o=this.#e.closed}}};var vE=2,mw=Symbol(),dw=new WeakMap,Vo=class t{#e;#t;#r;#n;constructor(e,r,o,{ownGas:n}={}){Ur(this),ue(r),this.#e=e,this.#t=r.toLowerCase();let[s,a]=o instanceof Ru?[o]:[void 0,o];this.#n=s,this.#r={signer:a};let i=n?"caller":void 0,l=()=>`${e.number} ${this.#t} ${a?le(Qt(a)):""}${i??""}`;Object.defineProperty(this,mw,{value:()=>({connection:e,address:this.#t,signer:a,payer:i,key:l})})}get objectAddress(){return this.#t}change(e,r,o,n,s){let i=(async()=>{let l=s?.ownGas?"caller":Mu(this).payer,f={...this.#l(e,r,o),payer:l,id:s?.id},c=kn(s),{answer:u,ordinal:p}=await(this.#n?.call(f,s)??this.#e.calls().make(pw(Mu(this)),f,s));return dw.set(i,{object:this.#t,ordinal:p}),s?.waitForMessages&&await this.#s({ordinal:`${p}`},c),this.#d(n,u)})();return i}changePaying(e,r,o,n,s={}){let{pay:a=0n,id:i,timeout:l,signal:f}=s;return a===0n?this.change(e,r,o,n,s):(async()=>{if(typeof a!="bigint")throw new M("invalid_value","`pay` is a bigint");let u=this.#l(e,r,o).arguments;if(u.length>_n)throw new M("invalid_value",`the arguments have ${u.length} bytes; a call with money has at most ${_n}`);let[p,d,g]=[this.#t,du(e,u),kn(s)],w=()=>new En(this.#e,pw(Mu(this))),y=await(this.#n?this.#n.propose({payee:p,amount:a,method:e,arguments:u,id:i},s):w().pay(p,a,{memo:d,id:i,timeout:l,signal:f}));return s.waitForMessages&&await this.#s({id:y.id},g),this.#d(n,y.answer,{id:y.id})})()}async simulate(e,...r){let o=()=>{throw new M("invalid_value","`simulate` takes the name of a mutator of the generated client")},{simulateChange:n}=this,s=new Proxy({},{get:(i,l)=>l==="change"||l==="changePaying"?n:o()}),a=e in t.prototype?void 0:Object.getPrototypeOf(this)[e];return typeof a=="function"?a.apply(s,r):o()}async simulateChange(e,r,o,n,s={}){if(s.pay)throw new M("invalid_value","a call with money cannot be simulated");let a={object:this.#t,method:e,arguments:le(this.#l(e,r,o).arguments)},i=await this.#e.repeat(async()=>{let l=await this.#e.call("smt_simulate",a,{...this.#r,needsLogin:!0});return{...Eu(l),...Pb(l)}},s);return"error"in i?i:{...i,answer:this.#d(n,i.answer)}}ask(e,r,o,n,s){let a=()=>({method:e,arguments:le(this.#l(e,r,o).arguments)}),i=async(f=!1,c=s)=>this.#d(n,await this.#a(a(),f,c)),{key:l}=Mu(this);return{...Cu(()=>this.#i(a(),n),{newestOnly:!0}),then:(f,c)=>i().then(f,c),catch:f=>i().catch(f),finally:f=>i().finally(f),confirmed:f=>i(!0,f),get key(){try{return`${l()} ${e} ${a().arguments}`}catch(f){return String(f)}},versions:(f,c,u)=>{try{return this.#i(a(),n)(f,c,u)}catch(p){let d=setTimeout(()=>c(p));return()=>clearTimeout(d)}},boundsOf:f=>this.#o(f,()=>i(!0)),[Symbol.toStringTag]:"Answer"}}async proofOf(e,r){let o={object:this.#t,key:le(typeof e=="string"?We(e):e)};return this.#e.repeat(async()=>{let n=await this.#e.call("smt_getObjectProof",o,this.#r);for(let s of["epoch","header","proof"])dt(n,s);return n},r)}operations(e){return Cu(()=>this.#c(e))}events(e,r,o){return Cu(()=>{let n=this.#c(o);return(s,a)=>n(({events:l,ordinal:f,caller:c})=>{for(let{bytes:u}of l.filter(p=>p.name===e&&p.object===this.#t))this.#g(r,u,f,p=>s({value:p,ordinal:f,caller:c}),a)},a)})}async#o(e,r){await e;let o=dw.get(e);return o?.object!==this.#t?(await r(),{last:this.#e.calls().newest(this.#t)}):(this.#e.calls().recordOrdinal(o.object,o.ordinal),{first:o.ordinal,last:o.ordinal})}#s(e,r){return ow(this.#e,{...e,object:this.#t},this.#r,r)}#a(e,r,o){let n=0;return this.#e.repeat(()=>{let s=n===vE;return s&&(n=0),this.#f(e,r||s).catch(a=>{throw nr(a,...xs)&&n++,a})},o)}async#f(e,r){let[o,n]=[this.#e.calls(),this.#t],s=r?o.beginConfirmedRead(n):f=>o.recordOrdinal(n,f),a=r?{read:"confirmed"}:{after:String(o.newest(n))},i=await this.#e.call("smt_readObject",{...e,object:n,...a},this.#r).catch(f=>{throw s(f),f}),l=Dr(i,"answer");return s(Ge(i,"ordinal")),l}#i(e,r){let[o,n]=[this.#e.calls(),this.#t];return(s,a,i)=>{let l,f=0n,c=Oa(()=>this.#f(e,!0).catch(()=>{})),u=()=>(f=o.newest(n),{topic:"answer",address:n,...e,patches:!0}),p=w=>{let[y,S]=[Ge(w,"ordinal"),Eu(w)];if(y<f)throw c(),new M("behind","this replica is behind what the connection has seen",!0);return{ordinal:y,outcome:S}},d=w=>{let{ordinal:y,outcome:S}=p(w);o.recordOrdinal(n,y);let b="error"in S?`${S.error.kind}: ${S.error.message}`:S.answer;(typeof b=="object"&&typeof l=="object"?we(b,l):b===l)||(l=b,"error"in S?a(S.error):this.#g(r,S.answer,y,A=>s(A,y),a))},g=w=>{l=void 0,a(w)};return this.#e.follow({request:u,event:d,failed:g,login:this.#r,check:p,confirmed:i})}}#c(e){e!==void 0&&pe.u64.write(e,"");let r=e;return(o,n)=>{let s=c=>{let u=rw(c);u.ordinal<r||(r=u.ordinal+1n,this.#e.calls().recordOrdinal(this.#t,u.ordinal),o(u))},a=()=>({topic:"object",address:this.#t,from:String(r)}),i=()=>this.#e.subscribe(a,s,n,this.#r);if(r!==void 0)return i();let l=new AbortController,f=c=>{r=c,l.signal.aborted||(l.signal.onabort=i())};return this.#u({signal:l.signal,timeout:1/0}).then(f,c=>l.signal.aborted||n(c)),()=>l.abort()}}#u(e){let r={object:this.#t,from:String(2n**64n-1n),limit:1};return this.#e.repeat(async()=>Ge(await this.#e.call("smt_getOperations",r,this.#r),"next"),e)}#l(e,r,o){return pe.u32.write(e,""),xu(this.#t,e,r.write(o,cn(this.#t)))}#d(e,r,o={}){try{return e.read(Do(r),cn(this.#t))}catch(n){let s=`the value is of another type; is this client that of the program? ${n.message}`;throw new M("unexpected_answer",s,!1,o)}}#g(e,r,o,n,s){let a;try{a=this.#d(e,r,{ordinal:String(o)})}catch(i){return s(i)}n(a)}},Mu=t=>Reflect.get(t,mw)();function pw({signer:t}){if(!t)throw new M("no_key","changing an object needs a key or another signer");return t}var _r=t=>String(t).replace(/\B(?=(\d{3}){1,26}$)/g,"\xA0");var hw=t=>t<10?String(Number(t.toFixed(1))):_r(Math.round(t));function Lu(t){let e=[[1e12,"TB"],[1e9,"GB"],[1e6,"MB"],[1e3,"kB"]],[r,o]=e.find(([n])=>Number(t)>=n)??[1,"B"];return`${hw(Number(t)/r)}\xA0${o}`}var Uu=t=>Ke(new TextDecoder().decode(Re(t)));function jr(t){try{return ue(t).every((e,r,o)=>e+o[r^16]===255)}catch{return!1}}var Iu=t=>/^(?:0x)?([0-9a-f]{64})$/.exec(t.trim().toLowerCase())?.[1];var Cn=({of:t})=>Kr(()=>h("svg",{class:"icon",viewBox:"0 0 24 24","aria-hidden":"true",children:t.map(([e,r])=>Mh(e,r))}),[t]);async function AE(t){if(navigator.clipboard)return navigator.clipboard.writeText(t);let e=o=>{o.clipboardData?.setData("text/plain",t),o.preventDefault()};document.addEventListener("copy",e);let r=document.execCommand("copy");if(document.removeEventListener("copy",e),!r)throw new Error("the browser refuses to copy")}function ul({text:t,what:e=""}){let[r,o]=Le();wt(()=>{let a=r&&setTimeout(()=>o(void 0),1500);return()=>clearTimeout(a)},[r]);let n=()=>AE(t).then(()=>o({icon:Td,label:"Copied"}),()=>o({icon:Bd,label:"The browser refuses to copy"})),s=r?.label??`Copy ${e}`.trim();return h("button",{type:"button",class:"copy",title:s,"aria-label":s,onClick:n,children:h(Cn,{of:r?.icon??Ed})})}var _s=({label:t,hint:e,error:r,children:o})=>h("label",{class:"field",children:[h("span",{children:[t," ",e&&h("small",{children:e})]}),o,r&&h("small",{class:"trouble",role:"alert",children:r})]});function cl(){let[t,e]=Le({busy:!1});return{...t,run:async o=>{e({busy:!0});try{await o(),e({busy:!1})}catch(n){e({busy:!1,error:Ke(n instanceof Error?n.message:String(n))})}}}}function Vt({title:t,kind:e,subtitle:r,actions:o,children:n}){let s=Oo(null);return wt(()=>{let a=`${s.current?.textContent} \xB7 smt-node`;document.title!==a&&(document.title=a)},[t]),h("main",{children:[h("div",{class:"page-head",children:[h("div",{children:[e&&h("div",{class:"kind",children:e}),h("h1",{ref:s,children:t}),r&&h("div",{class:"subtitle",children:r})]}),o&&h("div",{class:"row",children:o})]}),n]})}var lt=({title:t,note:e,actions:r,flush:o,id:n,children:s})=>h("section",{class:"card",id:n,children:[t&&h("div",{class:"card-head",children:[h("h2",{children:t}),r&&h("div",{class:"row",children:r}),e&&h("p",{children:e})]}),h("div",{class:o?"card-body flush":"card-body",children:s})]});var Pn=({of:t})=>h("dl",{class:"facts",children:t.filter(([,e])=>e!==void 0&&e!==!1).map(([e,r])=>h("div",{children:[h("dt",{children:e}),h("dd",{children:r})]},e))});var gw=2n**64n-1n;function On(t,e){if(!e)return _r(t);let r=String(t).padStart(e.decimals+1,"0"),o=r.length-e.decimals,n=r.slice(o).replace(/0+$/,"");return`${_r(r.slice(0,o))}${n&&`.${n}`}\xA0${e.name}`}function Na(t,e){let r=e?.decimals??0,[,o,n=""]=/^(\d{1,20})(?:\.(\d+))?$/.exec(t.trim())??[],s=o&&n.length<=r?BigInt(o+n.padEnd(r,"0")):0n;if(s>gw)throw new RangeError(`the amount can be at most ${On(gw,e)}`);if(s>0n)return s;throw new RangeError(r===0?"the amount must be a whole number above 0":`the amount must be a number above 0, such as 2.5, with at most ${r} digits after the point`)}function dl({back:t,next:e,names:r=["Newer","Older"],children:o}){return!t&&!e&&!o?null:h("div",{class:"pager",children:[h("span",{class:"quiet",children:o}),(t||e)&&[t,e].map((n,s)=>h("button",{type:"button",class:"small",disabled:!n,onClick:n,children:r[s]}))]})}function pl(t){let[e,r]=Le({query:t,cursors:[]}),o=e.query===t?e.cursors:[];return e.query!==t&&r({query:t,cursors:o}),{cursor:o.at(-1),page:o.length,back:o.length>0?()=>r({query:t,cursors:o.slice(0,-1)}):void 0,towards:n=>n===void 0?void 0:()=>r({query:t,cursors:[...o,n]})}}var Go=({tone:t="neutral",title:e,children:r})=>h("span",{class:`badge ${t}`,title:e,children:r}),Ss=()=>h("span",{class:"mark reported",title:"The node reports this. This browser has not verified it.",children:[h(Cn,{of:Pd}),"reported"]}),EE={neutral:hf,info:hf,warn:ki,bad:bi},Pe=({tone:t="neutral",children:e})=>h("div",{class:`notice ${t}`,role:t==="bad"?"alert":"status",children:[h(Cn,{of:EE[t]}),h("div",{children:e})]}),ml=({icon:t=Cd,children:e})=>h("div",{class:"empty",children:[h(Cn,{of:t}),h("div",{children:e})]}),Fu=({what:t="Loading"})=>h("div",{class:"loading","aria-busy":"true",children:[h("span",{class:"unseen",children:[t," \u2026"]}),h("i",{}),h("i",{}),h("i",{})]}),CE=new Map([["not_yet","There is nothing yet. This page keeps looking."],["behind","This node has fallen behind its shard. This page retries, and another node may know more."],["disconnected","The node does not answer. This page retries."],["no_answer","The node does not answer. This page retries."],["shard_unavailable","The shard does not answer. This page retries."]]);function sr({of:t,what:e}){return t?h(Pe,{tone:t.kind==="not_yet"?"neutral":"warn",children:[e,": ",CE.get(t.kind)??Ke(t.message)]}):h(Fu,{what:e})}function PE(){let t=Oo(null);return Xh(()=>{let e=t.current,[r,o]=[0,0],n=()=>{e.clientWidth!==r&&e.removeAttribute("data-stacked"),r=e.clientWidth,e.firstElementChild.clientWidth>r+1&&e.setAttribute("data-stacked","")},s=new ResizeObserver(()=>o=requestAnimationFrame(n));return s.observe(e),s.observe(e.firstElementChild),n(),()=>{s.disconnect(),cancelAnimationFrame(o)}},[]),t}function OE({label:t,columns:e,rows:r,keyOf:o}){return h("div",{class:"table",ref:PE(),children:h("table",{"aria-label":t,children:[h("thead",{children:h("tr",{children:e.map(({name:n,align:s})=>h("th",{scope:"col",class:s,children:n}))})}),h("tbody",{children:r.map((n,s)=>h("tr",{children:e.map(({name:a,cell:i,align:l,wide:f})=>h("td",{"data-name":a,class:f?"wide":l,children:i(n)}))},o?.(n)??s))})]})})}function Du(t){return t.rows.length>0?h(OE,{...t},t.label):h(ml,{children:t.empty??"Nothing is here yet."})}var nm=3e4,sm=new Set;function BE(t=3e4){nm=Math.max(nm,performance.now()+t),[...sm].forEach(e=>e())}for(let t of["pointermove","pointerdown","keydown","input","wheel","hashchange","focus"])addEventListener(t,()=>BE(),{passive:!0});function Nu(t,e){let r=performance.now(),o=r<nm?t:Math.max(t,1e4),n=()=>{clearTimeout(a),sm.delete(s)},s=()=>{n(),e()},a=setTimeout(s,Math.ceil(r/o+.1)*o-r);return o>t&&sm.add(s),n}var Gt=class{#e=new Set;#t;constructor(e){this.#t=e}get value(){return this.#t}set(e){this.#t=e,this.#e.forEach(r=>r(e))}subscribe(e){return e(this.#t),this.#e.add(e),()=>{this.#e.delete(e)}}};function to(t){let[,e]=Le(t.value);return wt(()=>t.subscribe(e),[t]),t.value}var ME=new Intl.DateTimeFormat("en-GB",{year:"numeric",month:"short",day:"numeric",hour:"2-digit",minute:"2-digit",second:"2-digit",timeZoneName:"short"}),xw=new Gt(0);function yw(){document.hidden||xw.set(Date.now()),Nu(2e3,yw)}yw();function am(){return to(xw),Date.now()}function LE({us:t,text:e}){let r=new Date(Number(t)/1e3),o=Kr(()=>Number.isNaN(r.getTime())?void 0:ME.format(r),[t]);return o?h("time",{dateTime:r.toISOString(),title:e?o:r.toISOString(),children:e??o}):h("span",{class:"quiet",children:"beyond the calendar"})}var Hu=({us:t})=>h(LE,{us:t});var Bn=Yn(void 0),Ha=Yn(!0),ww=()=>Or(Bn)?.currency,qa=({of:t})=>h("data",{value:String(t),children:_r(Ke(String(t)))}),Ut=({of:t,sign:e})=>h("data",{value:String(t),children:[e,On(Ke(String(t)),ww())]}),ar=({text:t})=>h("bdi",{class:"foreign",children:Ke(t)});function bw(t){let e=/^smt[a-z]{0,4}1.{3}/.exec(t)?.[0]??t.slice(0,6);return t.length>20?`${e}\u2026${t.slice(-4)}`:t}function yt({of:t,to:e,full:r}){let[o,n]=[Ke(t),Or(Ha)],s=h("code",{title:r?void 0:o,children:r?o:bw(o)});return h("span",{class:r?"id full":"id",children:[e&&n?h("a",{href:`#/${e}/${o}`,children:s}):s,h(ul,{text:o,what:bw(o)})]})}var Rn=({of:t,full:e})=>Kr(()=>h(yt,{of:t,to:jr(t)?"object":"account",full:e}),[t,e]);var ja=t=>document.querySelector(`meta[name="${t}"]`)?.content||void 0;function $a(t){if(!URL.canParse(t))return;let{protocol:e,username:r,password:o,href:n}=new URL(t);return/^(http|ws)s?:$/.test(e)&&!r&&!o?n.replace(/^ws/,"http"):void 0}var _w=$a(ja("smt-endpoint")??"")??new URL("./",location.href).href,lm=ja("smt-fixed-endpoint")?null:new URLSearchParams(location.search).get("endpoint"),hl=$a(lm??"")??_w,NE=lm!==null&&!$a(lm),Sw=new Gt(void 0),pt=new Tn(hl,{status:t=>Sw.set(t)}),HE=()=>Sw.value!==void 0,gl=(t,e={})=>new Promise((r,o)=>{if(pt.call(t,e).then(r,o),HE())return;let n=JSON.stringify({jsonrpc:"2.0",id:0,method:t,params:e});fetch(hl,{method:"POST",body:n}).then(s=>s.json()).then(({result:s})=>s&&r(s),()=>{})});var xl=t=>t instanceof M?t:new M("internal",String(t));function It(t,e,r,o){let[n,s]=Le({});return wt(()=>{let a=()=>{},i,l=!1,f=0,c=async()=>{if(l||document.hidden||f++>0)return;let u=await t(i).then(d=>({reply:d}),d=>({error:xl(d)}));if(l)return;i=xs.includes(u.error?.kind??"")?void 0:u.reply??i,s({reply:i,error:u.error,inputs:e}),l=r===void 0&&!u.error?.retryable,a();let p=i===void 0&&u.error?.retryable&&u.error.kind!=="not_yet";a=Nu(Math.min(r??1e3,p?2e3:1/0),c),f>1&&queueMicrotask(c),f=0};return s({}),document.addEventListener("visibilitychange",c),o?.addEventListener("change",c),c(),()=>{l=!0,a(),document.removeEventListener("visibilitychange",c),o?.removeEventListener("change",c)}},[e,r]),n.inputs===e?n:{}}var vs=(t,e={},r)=>It(()=>gl(t,e),JSON.stringify([t,e]),r),im=new Map;function zo(t){return im.has(t.hash)||im.set(t.hash,new Tn(hl,{network:t})),im.get(t.hash)}function vw({children:t}){let[e,r]=Yh(n=>console.error(n));if(wt(()=>{if(e)return addEventListener("hashchange",r),()=>removeEventListener("hashchange",r)},[e]),!e)return h(_e,{children:t});let o=e instanceof M&&e.is("newer_version","damaged");return h(Vt,{title:"This view has failed",actions:h("button",{onClick:r,children:"Try again"}),children:h(Pe,{tone:"bad",children:[o?"Stored data is unreadable.":"The node may have sent a malformed reply."," ",h("code",{children:h(ar,{text:String(e)})})]})})}var fm="smt genesis",Aw="smt assets",qu=()=>dn(fm,/^[0-9a-f]{64}$/);var yl=()=>dn(Aw,/^[0-9a-z ]*$/i)?.match(/\w+/g)??[];function Tw(t,e){let r=yl().filter(o=>o!==t);localStorage.setItem(Aw,[...r,...e?[t]:[]].join(" "))}var Ew=(t,e)=>`smt hand-overs ${t} ${e}`,um=(t,e)=>dn(Ew(t,e),/^[0-9a-f ]+$/)?.split(" ")??[];function Cw(t,e,r){if(!(r.length<=um(t,e).length))try{localStorage.setItem(Ew(t,e),r.join(" "))}catch{}}var ju=new Gt(0),Pw=qu,As=()=>Pw()??ja("smt-genesis")?.toLowerCase(),cm=()=>ju.value,qE=()=>ju.set(ju.value+1);addEventListener("storage",({key:t})=>(t===fm||t===null)&&qE());var dm=()=>to(ju);var jE=new Ma,Ow=new Gt(void 0),Wa,$u;async function $E(t){let e=await jE.finish(t,r=>(Ow.set({done:r.offset,total:Number(t.file_bytes)}),pt.call("smt_getGenesis",r)));if(e.file===void 0)throw new M("unverifiable","the node does not send the genesis file");return Fa(e)}async function WE(t){let e=await gl("smt_getGenesis");return e.file!==void 0?Fa(e):(await t?.catch(()=>{}),(!$u||$u.hash!==e.hash)&&($u=await $E(e).finally(()=>Ow.set(void 0))),$u)}function Bw(){if(Wa?.pinChanges!==cm()){let t=Wa={network:WE(Wa?.network),pinChanges:cm()};t.network.catch(()=>Wa===t&&(Wa=void 0))}return Wa.network}async function pm(){let t=await Bw();if((As()??t.hash)===t.hash)return t;throw new M("wrong_network","the node belongs to another network than the pinned one")}var Rw={abi:1,name:"Table",text:"A table of texts that everybody may change.",state:[],methods:[{id:1,name:"put",kind:"mutator",text:"Sets the value of a key.",arguments:[{name:"key",type:"string"},{name:"value",type:"string"}],returns:"unit"},{id:2,name:"remove",kind:"mutator",text:"Removes a key. Answers whether it had a value.",arguments:[{name:"key",type:"string"}],returns:"bool"},{id:3,name:"add",kind:"mutator",text:"Adds a number to the value of a key, and answers the sum. A missing value counts as 0.",arguments:[{name:"key",type:"string"},{name:"number",type:"i64"}],returns:"i64"},{id:4,name:"get",kind:"getter",text:"The value of a key.",arguments:[{name:"key",type:"string"}],returns:{option:"string"}},{id:5,name:"list",kind:"getter",text:"Keys and values behind a key, in the order of the keys; at most 1,000.",arguments:[{name:"after",type:"string"},{name:"limit",type:"u32"}],returns:{list:{tuple:["string","string"]}}}]};var Mw={abi:1,name:"Registry",text:"Programs that people have published, and the objects that run them.",state:[],methods:[{id:1,name:"upload",kind:"mutator",text:"Uploads a part of a module. The program is named by its hash.",arguments:[{name:"program",type:"bytes"},{name:"number",type:"u32"},{name:"part",type:"bytes"}],returns:"unit"},{id:2,name:"publish",kind:"mutator",text:"Publishes a program whose parts the caller has uploaded.",arguments:[{name:"program",type:"bytes"},{name:"parts",type:"u32"}],returns:"unit"},{id:3,name:"create",kind:"mutator",text:"Creates an object that runs a program. Answers its address. The arguments of its `init` may follow, as the bytes of a CBOR array, and then an address whose family it joins.",arguments:[{name:"program",type:"bytes"}],returns:"address"},{id:4,name:"upgrade",kind:"mutator",text:"Gives an object of the caller another program.",arguments:[{name:"object",type:"address"},{name:"program",type:"bytes"}],returns:"unit"},{id:5,name:"cancel",kind:"mutator",text:"Ends an upgrade and drops all that it has changed.",arguments:[{name:"object",type:"address"}],returns:"unit"},{id:6,name:"seal",kind:"mutator",text:"Gives up the right to upgrade or remove an object and to release its storage, for ever.",arguments:[{name:"object",type:"address"}],returns:"unit"},{id:7,name:"assign",kind:"mutator",text:"Moves free units of storage from the caller's quota to an object's.",arguments:[{name:"object",type:"address"},{name:"units",type:"u32"}],returns:"unit"},{id:8,name:"release",kind:"mutator",text:"Gives up free units of the caller, or of an object of the caller. Answers the amount that is paid for them.",arguments:[{name:"holder",type:"address"},{name:"units",type:"u32"}],returns:"u64"},{id:9,name:"remove",kind:"mutator",text:"Deletes an object of the caller that has no balance, no queue and no pending messages. Its units and its gas go to the caller.",arguments:[{name:"object",type:"address"}],returns:"unit"},{id:10,name:"remove_program",kind:"mutator",text:"Deletes the caller's parts of a program, and the program if the caller has published it. If objects of others run it, it stays at their cost.",arguments:[{name:"program",type:"bytes"}],returns:"unit"},{id:11,name:"fund",kind:"receiver",text:"Buys storage or gas for the address in the memo, and pays the rest back.",arguments:[{name:"payment",type:{record:"Payment",fields:[{name:"amount",type:"u64"},{name:"memo",type:"string"},{name:"returned",type:"bool"}]}}],returns:"unit"},{id:12,name:"hand_over",kind:"mutator",text:"Gives an object of the caller to another key, or to an object of its family.",arguments:[{name:"object",type:"address"},{name:"owner",type:"address"}],returns:"unit"},{id:13,name:"give_gas",kind:"mutator",text:"Moves gas from the caller to a key or an object.",arguments:[{name:"holder",type:"address"},{name:"gas",type:"u64"}],returns:"unit"},{id:14,name:"release_gas",kind:"mutator",text:"Gives up all gas of the caller, or of an object of the caller. Answers the amount that is paid for it.",arguments:[{name:"holder",type:"address"}],returns:"u64"},{id:15,name:"set_rates",kind:"mutator",text:"Sets how much gas a second an object of the caller spends on each member, and on all guests together.",arguments:[{name:"object",type:"address"},{name:"member",type:"u64"},{name:"guests",type:"u64"}],returns:"unit"},{id:16,name:"found",kind:"mutator",text:"Creates a sealed object without an owner. Its address follows from the program, the arguments of its `init`, and the gas a second that it spends on guests.",arguments:[{name:"program",type:"bytes"},{name:"arguments",type:"bytes"},{name:"guests",type:"u64"}],returns:"address"},{id:17,name:"storage",kind:"getter",text:"The bytes that a key or an object may store, and the deposit for the next unit, which is 0 if none is for sale.",arguments:[{name:"holder",type:"address"}],returns:{record:"Storage",fields:[{name:"capacity",type:"u64"},{name:"unit_price",type:"u64"}]}}]};function Lw(t,e){let r=t.succession(e);r.follow(um(t.hash,e).map(n=>ws(n,ko)));let o=r.handOvers.map(({bytes:n})=>le(n));Cw(t.hash,e,o)}async function Uw(t,e,r){Lw(t,e);let{epoch:o}=ws(r.header,Ho);if(o===0n)throw new M("unverifiable","no committee signs the state at genesis",!0);if(o<t.succession(e).newest.since)throw new M("unverifiable","the committee that signed it has been replaced",!0);let n=await bu(pt,t,e,r);return Lw(t,e),n}async function Iw(t,e){let r=ue(e,t.address_prefix),o=await pt.call("smt_getProof",{address:e}),n=await Uw(t,$e(r,t.level),o),{balance:s,nextSeq:a}=Ub(qe(o.proof),n,r,t.level);return{value:{balance:s,nextSeq:a,epoch:n.epoch,timeUs:n.timeUs},state:n}}async function bl(t,e,r){let o=await pt.call("smt_getObjectProof",{object:at(e,t.address_prefix),key:r}),n=await Uw(t,$e(e,t.level),o);return{value:{value:Ib(qe(o.proof),n,e,Re(r))},state:n}}var Fw=new Map;function Dw(t,e){let r=`${t} ${e}`,o=Fw.get(r)??[];Fw.set(r,o);for(let n=0;o.length<2;n++){let s=Ae("smt 2026-12-22 built-in object",he(Se(1,t),Se(4,e),Se(4,n))).subarray(0,16),a=he(s,s.map(i=>~i));$e(a,t)===e&&o.push(a)}return{table:o[0],registry:o[1]}}var Nw=({level:t,address_prefix:e},r)=>at(Dw(t,$e(ue(r),t)).registry,e);async function zE(t,e){let r=qe((await pt.call("smt_getProgram",{program:t,object:e})).module);X(ll(r)===t,"the node has sent another module");let o=await WebAssembly.compile(Uint8Array.from(r)).catch(()=>{throw new M("unverifiable","this browser cannot read its module")});return new TextDecoder().decode(WebAssembly.Module.customSections(o,"smt.object")[0])}async function mm(t,e,r){let o=ue(e,t.address_prefix),{table:n,registry:s}=Dw(t.level,$e(o,t.level));if(we(o,n))return{value:{description:JSON.stringify(Rw)}};if(we(o,s))return{value:{description:JSON.stringify(Mw)}};if(t.isClosed)throw new M("unverifiable","a closed network proves nothing about its registry");let{value:a,state:i}=await bl(t,s,le(he(We("object\0"),o)));if(!a.value)throw new M("not_yet","the newest signed state does not have this object",!0);let l=new Ve(a.value),[f,c]=[le(l.take(32)),at(l.take(32),t.address_prefix)],u=!l.flag()&&(l.sized(1/0),l.flag()),p=r?.program===f?r.description:await zE(f,e);return{value:{program:f,owner:c,isSealed:u,description:p},state:i}}var XE=6e4,YE=3,ZE=2e3;function Wu(t,{epochMs:e}){return(t?Math.abs(Date.now()-Number(t.timeUs/1000n)):0)>Math.max(XE,YE*e)}var hm=class{constructor(e,r){this.network=r;this.#e=e}network;#e;get value(){return this.#e.value}get doubt(){let{state:e,isOfReplaced:r}=this.#e;return r?"replaced":Wu(e,this.network)?"outdated":As()===this.network.hash?void 0:"unpinned"}},Va=t=>t?.is("bad_proof","bad_receipt","bad_reply")??!1;function JE(t,e,r){let o=async a=>{let i=await pm();try{return new hm(await e(i,a?.value),i)}catch(l){throw l instanceof M?l:new M("bad_proof","it is malformed")}},{reply:n,error:s}=It(o,JSON.stringify([dm(),t]),r);return{reply:s&&(Va(s)||!s.retryable)?void 0:n,error:s}}var gm=()=>It(pm,String(dm()));var Hw=t=>JE([t],e=>Iw(e,t),ZE);var QE={unpinned:{label:"not pinned",tone:"info",why:"This rests on the genesis that the node has sent."},outdated:{label:"outdated",tone:"warn",why:"By this computer's clock the signed state is not recent, so this may have changed."},replaced:{label:"old keys",tone:"warn",why:"The committee that signed this has been replaced, and its keys may have leaked since."}},eC="The keys of a development network are public, so anybody could forge this.";function tC({doubt:t,network:e}){return am(),t==="unpinned"&&e.kind==="development"?{label:"checked",tone:"info",icon:wi,why:""}:t?{...QE[t],icon:wi}:{label:"verified",tone:"good",icon:Od,why:e.kind==="development"?eC:""}}function qw({of:t,show:e}){let{label:r,tone:o,icon:n,why:s}=tC(t);return h("span",{class:`mark ${o}`,title:`This browser has checked it. ${s}`,"data-claim":e&&"",children:[h(Cn,{of:n}),e?e(t.value):r]})}function Vu({of:t,show:e,otherwise:r}){return t?h("span",{class:"claim","data-claim":"",children:[h("span",{children:e(t.value)})," ",h(qw,{of:t})]},"verified"):r===void 0?null:h("span",{class:"claim",children:[h("span",{children:r})," ",h(Ss,{})]},"reported")}function wl({of:t,what:e}){return t&&Va(t)?h(Pe,{tone:"bad",children:[e," from this node is FALSE: ",Ke(t.message),"."]}):t?.is("no_proofs")?h("p",{class:"quiet",children:"This network has no recursive proofs, because its genesis names no key for them."}):t?.is("wrong_network","unverifiable")?h(Pe,{tone:t.is("wrong_network")?"bad":"neutral",children:[e," cannot be checked: ",Ke(t.message),"."]}):h(sr,{of:t,what:e})}var xm=Yn(void 0),it=()=>Or(xm);var sC=4n,aC=7,jw={balance:"0",next_seq:"0",incoming:[]};function Gu(t){let{reply:e,error:r}=vs("smt_getAccount",{address:t},1e3),o=r?.is("unknown_account")?jw:e,{reply:n,error:s}=Hw(t),a=Oo({figures:"",since:0n,overdue:void 0,polls:new Set,isCompared:!1}).current,[i,l]=[!1,!1];if(o&&n){let{balance:f,nextSeq:c,epoch:u}=n.value,p=[o.balance,o.next_seq,f,c].join(),d=a.figures!==""&&a.figures!==p;a.figures!==p&&Object.assign(a,{figures:p,since:u,overdue:void 0}),i=o.balance===String(f)&&o.next_seq===String(c);let g=o===jw?r:e;!i&&u-a.since>=sC&&(l=(a.overdue??=g)!==g),a.isCompared||=i||d||l||a.polls.add(n).size>=aC}return{live:o,error:r,signed:a.isCompared?n:void 0,unverified:s,agree:i,isContradicted:l}}function $w({of:{live:t,signed:e,agree:r,isContradicted:o}}){let n=s=>h("output",{id:"balance",children:h(Ut,{of:s})});return h(Vu,{of:r||o?e:void 0,show:({balance:s})=>n(s),otherwise:t&&n(t.balance)})}var Ww=({of:{live:t,isContradicted:e}})=>t&&e?h(Pe,{tone:"bad",children:["The node reports a balance of ",h(Ut,{of:t.balance})," after ",h(qa,{of:t.next_seq})," ","payments, but the shard keeps signing other figures. This page shows the signed ones."]}):null;var iC=0,lC=4294967040,fC=4294967072,Gw=({id:t,kind:e})=>t!==iC&&t<lC&&(e==="getter"||e==="mutator"),kl=({methods:t},e)=>t.find(r=>r.id===e),zw=(t,e)=>kl(t,e)?.name??(e===fC?"retry":`method ${e}`),ym=new WeakMap;function Ga(t){return typeof t=="string"||"bytes"in t?{is:"scalar",type:t}:(ym.has(t)||ym.set(t,uC(t)),ym.get(t))}function uC(t){return"option"in t?{is:"option",of:t.option}:"list"in t?{is:"list",of:t.list}:"array"in t?{is:"list",of:t.array,length:t.len}:"set"in t?{is:"list",of:t.set,distinct:"items"}:"map"in t?{is:"list",of:{tuple:[t.key,t.map]},distinct:"keys"}:"tuple"in t?{is:"struct",fields:t.tuple.map((e,r)=>({name:`${r}`,type:e}))}:"record"in t?{is:"struct",fields:t.fields}:{is:"enum",variants:t.cases.map(e=>typeof e=="string"?{name:e,fields:[]}:e)}}var bm=t=>t.every(({name:e},r)=>e===`${r}`),zu=t=>({record:"",fields:t});var Vw={unit:"()",string:"String",bytes:"Bytes",address:"Address"};function ro(t){return typeof t=="string"?Vw[t]??t:"bytes"in t?`[u8; ${t.bytes}]`:"option"in t?`Option<${ro(t.option)}>`:"list"in t?`Vec<${ro(t.list)}>`:"array"in t?`[${ro(t.array)}; ${t.len}]`:"set"in t?`BTreeSet<${ro(t.set)}>`:"map"in t?`BTreeMap<${ro(t.key)}, ${ro(t.map)}>`:"tuple"in t?`(${t.tuple.map(ro).join(", ")})`:("record"in t?t.record:t.choice).replace(/\b(unit|string|bytes|address)\b/g,e=>Vw[e])}var cC=2048*2048,Ts=(t,e,r)=>String.fromCharCode(...t.subarray(e,e+r.length))===r;function Ku(t){let e=new DataView(t.buffer,t.byteOffset,t.length);try{let r=dC(t,e)??pC(t,e)??mC(t,e),o=r?r.width*r.height:0;return o>0&&o<=cC?{...r,bytes:t}:void 0}catch{return}}var Xu=({format:t,bytes:e})=>`data:image/${t.toLowerCase()};base64,${Bx.encode(e)}`;function dC(t,e){if(Ts(t,0,`\x89PNG\r

\0\0\0\rIHDR`))return{format:"PNG",width:e.getUint32(16),height:e.getUint32(20)}}function pC(t,e){if(Ts(t,0,"\xFF\xD8"))for(let r=2;;r+=2+e.getUint16(r+2)){let o=e.getUint16(r);if(o>=65472&&o<=65474)return{format:"JPEG",width:e.getUint16(r+7),height:e.getUint16(r+5)};if(![65476,65499,65501,65534].includes(o)&&(o<65504||o>65519))return}}function mC(t,e){if(!Ts(t,0,"RIFF")||!Ts(t,8,"WEBP"))return;let r=(o,n,s)=>(e.getUint32(o,!0)>>>n)%2**s;return Ts(t,12,"VP8 ")?{format:"WebP",width:r(26,0,14),height:r(26,16,14)}:Ts(t,12,"VP8L")?{format:"WebP",width:r(21,0,14)+1,height:r(21,14,14)+1}:Ts(t,12,"VP8X")?{format:"WebP",width:r(24,0,24)+1,height:r(26,8,24)+1}:void 0}function Es(t,e,r=Do){try{let o=r(e);return t&&Yu(t,o,{steps:gC+xC*e.length})?{type:t,plain:o}:{plain:Yw(o,hC)?o:e}}catch{return{plain:e}}}var hC=40,[gC,xC]=[1e4,8],yC=1e6,Yw=(t,e)=>!Array.isArray(t)||e>0&&t.every(r=>Yw(r,e-1)),wm=t=>Array.isArray(t)?t:[t];function Yu(t,e,r){if(--r.steps<0)return!1;let o=Ga(t);switch(o.is){case"scalar":return bC(o.type,e);case"option":return e===null||Yu(o.of,e,r);case"list":return Array.isArray(e)&&e.every(n=>Yu(o.of,n,r));case"struct":return Kw(o.fields,e,r);case"enum":{let[n,...s]=wm(e);return typeof n=="number"&&n in o.variants&&Kw(o.variants[n].fields,s,r)}}}var Kw=(t,e,r)=>Array.isArray(e)&&e.length<=t.length&&t.every(({type:o},n)=>Yu(o,e[n]??null,r));function bC(t,e){if(t==="unit")return e===null;if(t==="address")return e instanceof Uint8Array&&e.length===32;try{return qr(t).read(e,""),!0}catch{return!1}}var Sl=(t,e,r)=>({type:t[r].type,plain:e[r]??null});function Zu(t,e){let r="";for(let{text:o}of So(t,e)){if(r.length>yC)return`${r} \u2026`;r+=o}return r}var _l=t=>({kind:"sign",text:t});function*So({type:t,plain:e},r){let o=t&&Ga(t);switch(o?.is){case void 0:return yield*Array.isArray(e)?vl("[",e,"]",n=>So({plain:n},r)):[Zw(e)];case"scalar":return yield kC(o.type,e,r);case"option":return yield*So(e===null?{plain:e}:{type:o.of,plain:e},r);case"list":return yield*wC(o,e,r);case"struct":return yield*Xw(o.fields,e,r);case"enum":{let[n,...s]=wm(e),{name:a,fields:i}=o.variants[n];yield{kind:"word",text:bm(i)?a:`${a} `},i.length>0&&(yield*Xw(i,s,r))}}}function*vl(t,e,r,o){yield _l(t);for(let[n,s]of e.entries())n>0&&(yield _l(", ")),yield*o(s,n);yield _l(r)}function wC({of:t,distinct:e},r,o){if(e!=="keys")return vl("[",r,"]",s=>So({type:t,plain:s},o));let{fields:n}=Ga(t);return vl("{",r,"}",function*(s){yield*So(Sl(n,s,0),o),yield _l(": "),yield*So(Sl(n,s,1),o)})}function Xw(t,e,r){return bm(t)?vl("(",t,")",(o,n)=>So(Sl(t,e,n),r)):vl("{ ",t," }",function*({name:o},n){yield{kind:"name",text:`${o}: `},yield*So(Sl(t,e,n),r)})}function kC(t,e,r){if(t==="unit")return _l("()");let o=qr(t).read(e,r);return t==="address"?{kind:"address",text:o}:Zw(t==="f32"?_C(o):o)}function _C(t){let e=[6,7,8,9].map(r=>Number(t.toPrecision(r)));return Number.isInteger(t)?t:e.find(r=>Math.fround(r)===t)??t}function Zw(t){return t instanceof Uint8Array?{kind:"bytes",text:`0x${le(t)}`,picture:Ku(t)}:typeof t=="string"?{kind:"text",text:JSON.stringify(t)}:t===null||typeof t=="boolean"?{kind:"word",text:String(t??"None")}:{kind:"number",text:String(t)}}var uD=zu([{name:"len",type:"u32"},{name:"highest_auto_key",type:"u64"}]),Jw=({name:t})=>le(We(`${t}\0`)),Qw=({kind:t})=>t==="plain"||t==="value";var[vC,AC,TC,EC,CC]=[1,2,2,5,6],[za,t1]=[3,4],e1=["1 getter metadata() Metadata","3 mutator transfer(Address,u64) ()","4 mutator transfer_and_call(Address,u64,String,Option<u64>) ()"],PC={token:[...e1,"2 getter balance(Address) u64","5 getter supply() u64"],inscriptions:[...e1,"2 getter holder(u64) Address","5 getter content(u64) Bytes","6 getter held_by(Address,PageRange) Page<u64>"]},OC=({id:t,kind:e,name:r,arguments:o,returns:n})=>`${t} ${e} ${r}(${o.map(({type:s})=>ro(s))}) ${ro(n)}`;function km(t,e){return pt.repeat(async()=>{let r=await pt.call("smt_getObject",{object:e});if(t.isClosed&&r.program)return{description:JSON.parse(r.description),doubt:"closed"};let{value:o,state:n}=await mm(t,e);if(o.program!==r.program)throw new M("not_yet","the signed state has another program than the node",!0);return{description:JSON.parse(o.description),isSealed:o.isSealed??!0,...Wu(n,t)&&{doubt:"outdated"}}})}async function BC(t,e,{state:r}){let o=r.find(({name:l})=>l==="metadata");if(t.isClosed||!o||!Qw(o)||ro(o.type)!=="Metadata")return;let{value:n,state:s}=await pt.repeat(()=>bl(t,ue(e,t.address_prefix),Jw(o)));if(!n.value||Wu(s,t))return;let{type:a,plain:i}=Es(o.type,n.value);return a&&i[2]}async function _m(t,e,r){let o=l=>r.methods.map(OC).includes(l),n=["token","inscriptions"].find(l=>PC[l].every(o));if(!n)return;let s=pe.record({name:pe.string,symbol:pe.string,decimals:pe.u8}),a=await new Vo(pt,e).ask(vC,pe.tuple(),[],s),i=n==="token"&&a.decimals===await BC(t,e,r);return{...a,decimals:i?a.decimals:void 0,address:e,kind:n}}async function Al(t,e){let r=await _m(t,e,(await km(t,e)).description);if(r)return r;throw new M("no_asset","the object is neither a token nor a collection of inscriptions")}var Ju=({symbol:t,decimals:e},r)=>e===void 0?`${_r(r)} of the token's smallest units`:On(r,{decimals:e,name:/^[a-z]{1,12}$/i.test(t)?`${t} tokens`:"tokens"}),Sm=({address:t},e)=>new Vo(pt,t).ask(AC,pe.tuple(pe.address),[e],pe.u64);async function r1(t,e,r){return t.kind==="token"?await Sm(t,e)>=r:await new Vo(pt,t.address).ask(TC,pe.tuple(pe.u64),[r],pe.address)===e}function o1(t,e,r){let o=pe.option(pe.bytes);return new Vo(pt,t.address).ask(CC,pe.tuple(pe.address,pe.record({after:o,until:o,limit:pe.u32})),[e,r],pe.record({items:pe.list(pe.u64),next:o}))}var n1=({address:t},e)=>new Vo(pt,t).ask(EC,pe.tuple(pe.u64),[e],pe.bytes),Ko=new Gt([]);function Ka(t,e){Tw(t,e),Ko.set(yl())}var RC=1e3;function vm(){let[t,e]=Le(!1);return wt(()=>{let r,o=()=>{clearTimeout(r),e(!1),!document.hidden&&document.hasFocus()&&(r=setTimeout(e,RC,!0))},n=new AbortController;for(let s of["focus","blur","visibilitychange"])addEventListener(s,o,{signal:n.signal});return o(),()=>(n.abort(),clearTimeout(r))},[]),t}function Sr({submit:t,children:e}){let{busy:r,error:o,run:n}=cl();return h("form",{onSubmit:a=>{a.preventDefault();let i=Object.fromEntries(new FormData(a.currentTarget));n(()=>t(i,a.submitter?.id))},children:h("fieldset",{class:"stack",disabled:r,children:[e,r&&h(Pe,{children:"One moment \u2026"}),o&&h(Pe,{tone:"bad",children:o})]})})}var ir=({label:t,...e})=>h(_s,{label:t,children:h("input",{autocomplete:"off",autocapitalize:"off",spellcheck:!1,required:!0,...e})}),Qu=()=>h(ir,{label:"Passphrase",name:"passphrase",type:"password",autocomplete:"current-password"}),Xa=({text:t})=>h("code",{class:"quoted",children:h(ar,{text:t})}),Cs=({of:t})=>h("div",{children:[h(Xa,{text:JSON.stringify(t.name.slice(0,80))}),h(yt,{of:t.address,full:!0})]});function ec(){let{network:t,address:e}=it(),r=vs("smt_nodeInfo").reply,o=$a(r?.faucet_url??""),[n,s]=Le(!1);return t.kind==="value"||!(r?.faucet||o)?null:h(Sr,{submit:async()=>{let i=r.faucet?void 0:new Tn(o,{network:t});await(i??zo(t)).call("smt_faucet",{address:e}).finally(()=>i?.close()),s(!0)},children:[h("button",{children:"Get money from the faucet"}),n&&h("small",{class:"quiet",children:"The faucet has paid. It arrives in a few seconds."})]})}var s1=2000000n,Tl=64000000n,a1=2n*Tl;var tc=(t,e)=>(t*e+s1-1n)/s1;function i1(t,e){if(t==="gas"||t==="storage")return{goods:t};let[,r,o]=/^(\w{58})(?: (gas|\d+))?$/.exec(t)??[];for(let n of r?Object.values(Di):[])try{return{goods:o==="gas"?"gas":"storage",holder:at(ue(`${n}1${r}`),e)}}catch{continue}}var MC=2e5,l1=async(t,e)=>jo(await zo(t).newId(e));async function f1(t,e){Fp({...e,id:void 0},t,0),e.id&&Fp(e,t,await l1(t,e.payee));let r=e.method===void 0?void 0:await LC(t,e),o=e.asset?await Al(t,e.asset):r?.asset;return{request:e,call:r,asset:o}}async function LC(t,e){let[r,o]=[e.payee,t.address_prefix],n=await km(t,r),s=kl(n.description,e.method);if(s?.kind!=="mutator"||!Gw(s))throw ys("the object has no such mutator");if(e.amount&&!s.payable)throw ys("the method takes no money");let a=Es(zu(s.arguments),ol(e));if(!a.type)throw ys("the arguments do not fit the method");let i=`${s.name} ${Zu(a,o)}`;if(i.length>MC)throw ys("the arguments are too long to show");let l=await _m(t,r,n.description),[f,c]=a.plain,u=l&&[za,t1].includes(s.id)?{to:pe.address.read(f,o),count:pe.u64.read(c,o)}:void 0,p=!!(t.prices&&!e.amount&&(e.ownGas||s.caller_pays));return{...n,text:i,asset:l,gift:u,usesOwnGas:p}}async function u1(t,{request:e,call:r},o){if(!r?.usesOwnGas)return 0n;let n=su($e(ue(e.payee),t.level),t.level),s=await zo(t).insist("smt_getResources",{address:o,shard:n});return ku(s).balance<Tl?tc(a1,t.fee):0n}function c1(t){let e={...t.plan.request,id:t.id};return e.amount?UC(t,e):IC(t,e)}async function UC({network:t,key:e,isUnwanted:r,proven:o},n){let s=new En(zo(t),e),[a,i]=[$o(n),vn(n)],l=r?await s.cancel(a):await s.pay(n.payee,i.amount,{id:a,memo:i.memo,wait:"final"}).catch(f=>f.is("cancelled")?s.cancel(a):Promise.reject(f));return o({receipt:l.receipt}),Ra(l,i),s.reach(l,er(i.payee)?"credited":"final")}async function IC({network:t,plan:e,key:r,gasMoney:o,proven:n},s){let[a,i,l]=[zo(t),$o(s),s.payee];if(o>0n&&await l1(t,l)<yu(i).expiresMs){let u={id:i,near:l};await new En(a,r).buyGas(r.address(t.address_prefix),o,u)}let f={object:l,method:s.method,arguments:ol(s),fuel:qp,payer:e.call.usesOwnGas?"caller":void 0,id:i},c=le(r.publicKey);await a.calls().make(r,f,{},u=>n({...u,publicKey:c}))}var FC={closed:"This network is closed, so the wallet has only the node's word for what this call means.",outdated:"By this device's clock, the proof of what this call means is old. The object may have another program by now."};function DC({call:{asset:t,gift:e}}){return t.kind==="inscriptions"?h("b",{children:["inscription ",String(e.count)]}):h(_e,{children:[h("b",{children:Ju(t,e.count)}),!!t.decimals&&h("small",{class:"quiet",children:[" (",_r(e.count)," units)"]})]})}function NC({usesOwnGas:t,gasMoney:e}){let{fee:r}=it().network;return t?h(_e,{children:["You pay it: at most ",h(Ut,{of:tc(Tl,r)}),", and usually far less.",e>0n&&h("div",{children:["The wallet first buys you gas for ",h(Ut,{of:e})," and a fee of ",h(Ut,{of:r}),". What is left pays for later calls."]})]}):h(_e,{children:"The object pays it."})}function HC({request:t,call:e}){if(!e)return null;let{doubt:r,asset:o,gift:n,isSealed:s}=e;return h(_e,{children:[r&&h(Pe,{tone:"warn",children:FC[r]}),o&&!Ko.value.includes(o.address)&&h(Pe,{tone:"warn",children:"This asset is not in your list. Anybody can copy a name, so check its address."}),n&&t.method===za&&jr(n.to)&&h(Pe,{tone:"warn",children:"The receiver is an object. It is not told, so this may be lost."}),h("small",{class:"quiet",children:["The object's program decides what a call does, and can give away whatever it keeps for you.",!s&&" Its owner can replace that program."]})]})}function d1({plan:t,gasMoney:e}){let{network:r}=it(),{request:o,call:n}=t,{payee:s,amount:a=0n,memo:i}=o,l=a>0n;return h(_e,{children:[h(Pn,{of:[["You pay",l&&h("b",{class:"figure",children:h(Ut,{of:a})})],["You give",n?.gift&&h("span",{class:"figure",children:h(DC,{call:n})})],["Receiver",n?.gift&&h(yt,{of:n.gift.to,full:!0})],[n?.gift?"Asset":jr(s)?"To the object":"To",n?.asset?h(Cs,{of:n.asset}):h(yt,{of:s,full:!0})],["Call",n&&h(Xa,{text:n.text})],["Memo, from the request",!!i&&h(Xa,{text:JSON.stringify(i)})],["Fee",l&&r.fee>0n&&h(_e,{children:[h(Ut,{of:r.fee}),", so ",h(Ut,{of:a+r.fee})," in all"]})],["Gas",!l&&!!r.prices&&h(NC,{usesOwnGas:n.usesOwnGas,gasMoney:e})]]}),h(HC,{...t})]})}var p1=sn,qC=ns(()=>new Sf);function m1(t,e,r,o){let n=gf(t,"password");try{let s=gf(e,"salt");try{let a=o??new Uint8Array(r),{iHash:i,oHash:l,outputLen:f}=Gi.create(qC,n),c=new Uint8Array(f),u=new Uint8Array(4),p=po(u),d=i._cloneInto().update(s),g=l._cloneInto();i._cloneInto,l._cloneInto;for(let w=1,y=0;y<r;w++,y+=f){let S=a.subarray(y,y+f);p.setInt32(0,w,!1),d._cloneInto(g).update(u).digestInto(c),l._cloneInto(g).update(c).digestInto(c),S.set(c.subarray(0,S.length))}return i.destroy(),l.destroy(),d.destroy(),g.destroy(),Be(c),a}finally{typeof e=="string"&&Be(s)}}finally{typeof t=="string"&&Be(n)}}var jC=1073743872;function Am(t,e,r,o,n){let s=o,a=o+16*n,i=e+(2*n-1)*16,l=t[i],f=t[i+1],c=t[i+2],u=t[i+3],p=t[i+4],d=t[i+5],g=t[i+6],w=t[i+7],y=t[i+8],S=t[i+9],b=t[i+10],A=t[i+11],_=t[i+12],T=t[i+13],E=t[i+14],O=t[i+15];for(let P=0;P<2*n;P++){l^=t[e],f^=t[e+1],c^=t[e+2],u^=t[e+3],p^=t[e+4],d^=t[e+5],g^=t[e+6],w^=t[e+7],y^=t[e+8],S^=t[e+9],b^=t[e+10],A^=t[e+11],_^=t[e+12],T^=t[e+13],E^=t[e+14],O^=t[e+15],e+=16;let W=l,q=f,L=c,$=u,F=p,H=d,z=g,j=w,N=y,Q=S,Z=b,te=A,se=_,re=T,G=E,R=O;for(let Y=0;Y<4;Y++){{let D=W+se|0;F^=D<<7|D>>>25}{let D=F+W|0;N^=D<<9|D>>>23}{let D=N+F|0;se^=D<<13|D>>>19}{let D=se+N|0;W^=D<<18|D>>>14}{let D=H+q|0;Q^=D<<7|D>>>25}{let D=Q+H|0;re^=D<<9|D>>>23}{let D=re+Q|0;q^=D<<13|D>>>19}{let D=q+re|0;H^=D<<18|D>>>14}{let D=Z+z|0;G^=D<<7|D>>>25}{let D=G+Z|0;L^=D<<9|D>>>23}{let D=L+G|0;z^=D<<13|D>>>19}{let D=z+L|0;Z^=D<<18|D>>>14}{let D=R+te|0;$^=D<<7|D>>>25}{let D=$+R|0;j^=D<<9|D>>>23}{let D=j+$|0;te^=D<<13|D>>>19}{let D=te+j|0;R^=D<<18|D>>>14}{let D=W+$|0;q^=D<<7|D>>>25}{let D=q+W|0;L^=D<<9|D>>>23}{let D=L+q|0;$^=D<<13|D>>>19}{let D=$+L|0;W^=D<<18|D>>>14}{let D=H+F|0;z^=D<<7|D>>>25}{let D=z+H|0;j^=D<<9|D>>>23}{let D=j+z|0;F^=D<<13|D>>>19}{let D=F+j|0;H^=D<<18|D>>>14}{let D=Z+Q|0;te^=D<<7|D>>>25}{let D=te+Z|0;N^=D<<9|D>>>23}{let D=N+te|0;Q^=D<<13|D>>>19}{let D=Q+N|0;Z^=D<<18|D>>>14}{let D=R+G|0;se^=D<<7|D>>>25}{let D=se+R|0;re^=D<<9|D>>>23}{let D=re+se|0;G^=D<<13|D>>>19}{let D=G+re|0;R^=D<<18|D>>>14}}let C=P&1?a:s;l=l+W|0,r[C]=l,f=f+q|0,r[C+1]=f,c=c+L|0,r[C+2]=c,u=u+$|0,r[C+3]=u,p=p+F|0,r[C+4]=p,d=d+H|0,r[C+5]=d,g=g+z|0,r[C+6]=g,w=w+j|0,r[C+7]=w,y=y+N|0,r[C+8]=y,S=S+Q|0,r[C+9]=S,b=b+Z|0,r[C+10]=b,A=A+te|0,r[C+11]=A,_=_+se|0,r[C+12]=_,T=T+re|0,r[C+13]=T,E=E+G|0,r[C+14]=E,O=O+R|0,r[C+15]=O,P&1?a+=16:s+=16}}function $C(t,e,r){let o=os({dkLen:32,asyncTick:10,maxmem:jC},r,"opts",["N","r","p","onProgress"]),{N:n,r:s,p:a,dkLen:i,asyncTick:l,maxmem:f,onProgress:c}=o;if(st(n,"N"),st(s,"r"),st(a,"p"),st(i,"dkLen"),st(l,"asyncTick"),st(f,"maxmem"),c!==void 0&&typeof c!="function")throw new TypeError('"onProgress" must be a function');if(s<1)throw new Error('"r" expected integer >= 1');let u=128*s,p=u/4,d=Math.pow(2,32);if(n<=1||(n&n-1)!==0||n>d)throw new Error('"N" expected a power of 2, and 2^1 <= N <= 2^32');if(a<1||a>(d-1)*32/u)throw new Error('"p" expected integer 1..((2^32 - 1) * 32) / (128 * r)');if(i<1||i>(d-1)*32)throw new RangeError('"dkLen" expected integer 1..(2^32 - 1) * 32');nn(i,"dkLen");let g=u*(n+a+1);if(g>f)throw new RangeError('"maxmem" limit was hit: memUsed(128*r*(N+p+1))='+g+", maxmem="+f);if(i>f)throw new RangeError('"maxmem" limit was hit: dkLen='+i+", maxmem="+f);let w=gf(t,"password");typeof e!="string"&&ot(e,void 0,"salt");let y=typeof t=="string"?w:_i(w),S,b,A;try{let E=new Uint8Array(u*a);S=E,m1(y,e,E.length,E),b=new Int32Array(p*n),A=new Int32Array(p)}catch(E){throw Be(y),S&&Be(S),E}let _=Og(S),T;if(c){let E=2*n*a,O=Math.max(Math.floor(E/1e4),1),P=0;T=()=>{if(P++,c&&(!(P%O)||P===E))try{c(P/E)}catch(W){throw Be(S,b,A,y),W}}}return{N:n,r:s,p:a,dkLen:i,blockSize32:p,V:b,B32:_,B:S,tmp:A,pwd:y,blockMixCb:T,asyncTick:l}}function WC(t,e,r,o,n){try{return m1(t,r,e)}finally{Be(r,o,n,t)}}async function h1(t,e,r){let{N:o,r:n,p:s,dkLen:a,blockSize32:i,V:l,B32:f,B:c,tmp:u,pwd:p,blockMixCb:d,asyncTick:g}=$C(t,e,r),w=()=>Be(c,l,u,p);p1(f);let y=o-1;for(let S=0;S<s;S++){let b=i*S;for(let P=0;P<i;P++)l[P]=f[b+P];let A=0;await Md(o-1,g,()=>{Am(l,A,l,A+=i,n),d&&d()},w),Am(l,(o-1)*i,f,b,n),d&&d();let _=f,T=b,E=u,O=0;await Md(o,g,()=>{let W=((_[T+i-16]&y)>>>0)*i;for(let $=0;$<i;$+=8){let F=T+$,H=W+$;_[F]^=l[H],_[F+1]^=l[H+1],_[F+2]^=l[H+2],_[F+3]^=l[H+3],_[F+4]^=l[H+4],_[F+5]^=l[H+5],_[F+6]^=l[H+6],_[F+7]^=l[H+7]}Am(_,T,E,O,n);let q=_;_=E,E=q;let L=T;T=O,O=L,d&&d()},w)}return p1(f),WC(p,a,c,l,u)}function g1(t){return t instanceof Uint8Array||ArrayBuffer.isView(t)&&t.constructor.name==="Uint8Array"&&"BYTES_PER_ELEMENT"in t&&t.BYTES_PER_ELEMENT===1}var Tm=t=>t?`"${t}" `:"";function vo(t,e=""){if(typeof t!="number")throw new TypeError(Tm(e)+"expected number, got "+typeof t);if(!Number.isSafeInteger(t)||t<0)throw new RangeError(Tm(e)+"expected integer >= 0, got "+t);return t}function Mn(t,e,r=""){if(g1(t)&&(e===void 0||t.length===e))return t;e!==void 0&&vo(e,"length");let o=g1(t),n=e!==void 0?` of length ${e}`:"",s=o?`length=${t.length}`:`type=${typeof t}`,a=Tm(r)+"expected Uint8Array"+n+", got "+s;throw o?new RangeError(a):new TypeError(a)}function rc(t){if(typeof t!="function"||typeof t.create!="function")throw new TypeError("expected hash wrapped by utils.createHasher");if(vo(t.outputLen),vo(t.blockLen),t.outputLen<1||t.blockLen<1)throw new Error("hash blockLen / outputLen must be >= 1")}var VC=(t,e)=>{if(t===null||typeof t!="object"||Array.isArray(t))throw new TypeError((e==="object"?"":`"${e}" `)+"expected object, got type="+typeof t)},x1=(t,e)=>{VC(t,e);let r=Object.getPrototypeOf(t);if(r!==Object.prototype&&r!==null)throw new TypeError(`"${e}" expected plain object`);if(Object.hasOwn(t,"__proto__"))throw new TypeError(`"${e}.__proto__" is not allowed`)};function Ya(t,e=!0){if(t.destroyed)throw new Error("hash was destroyed");if(e&&t.finished)throw new Error("digest() was already called")}function oc(t,e){Mn(t,void 0,"output");let r=e.outputLen;if(!(t.length>=r))throw new RangeError('"output" expected length >= '+r)}function $r(...t){for(let e=0;e<t.length;e++)t[e].fill(0)}function Za(t){return new DataView(t.buffer,t.byteOffset,t.byteLength)}function oo(t,e){return t<<32-e|t>>>e}function GC(t){if(typeof t!="string")throw new TypeError("string expected");let e=new TextEncoder().encode(t);try{return new Uint8Array(e)}finally{$r(e)}}function Em(t,e=""){return typeof t=="string"?GC(t):Mn(t,void 0,e)}function Cm(t,e,r="opts"){return x1(t,"defaults"),e!==void 0&&x1(e,r),Object.assign(Object.create(null),t,e)}function Pm(t,e={}){if(typeof t!="function")throw new TypeError('"hashCons" expected function, got type='+typeof t);e=Cm({},e,"info");let r=(n,s)=>t(s).update(n).digest(),o=t(void 0);return r.outputLen=o.outputLen,r.blockLen=o.blockLen,r.canXOF=o.canXOF,r.create=n=>t(n),Object.assign(r,e),Object.freeze(r)}function y1(t=32){vo(t,"bytesLength");let e=typeof globalThis=="object"?globalThis.crypto:null;if(typeof e?.getRandomValues!="function")throw new Error("crypto.getRandomValues must be defined");if(t>65536)throw new RangeError(`"bytesLength" expected <= 65536, got ${t}`);return e.getRandomValues(new Uint8Array(t))}var Om=t=>({oid:Uint8Array.from([6,9,96,134,72,1,101,3,4,2,t])});var nc=class{oHash;iHash;blockLen;outputLen;canXOF=!1;finished=!1;destroyed=!1;constructor(e,r){if(rc(e),Mn(r,void 0,"key"),this.iHash=e.create(),typeof this.iHash.update!="function")throw new Error("expected Hash instance");this.blockLen=this.iHash.blockLen,this.outputLen=this.iHash.outputLen;let o=this.blockLen,n=new Uint8Array(o);n.set(r.length>o?e.create().update(r).digest():r);for(let s=0;s<n.length;s++)n[s]^=54;this.iHash.update(n),this.oHash=e.create();for(let s=0;s<n.length;s++)n[s]^=106;this.oHash.update(n),$r(n)}update(e){return Ya(this),this.iHash.update(e),this}digestInto(e){Ya(this),oc(e,this),this.finished=!0;let r=e.subarray(0,this.outputLen);this.iHash.digestInto(r),this.oHash.update(r),this.oHash.digestInto(r),this.destroy()}digest(){let e=new Uint8Array(this.oHash.outputLen);return this.digestInto(e),e}_cloneInto(e){e||=Object.create(Object.getPrototypeOf(this),{});let{oHash:r,iHash:o,finished:n,destroyed:s,blockLen:a,outputLen:i,canXOF:l}=this;return e=e,e.finished=n,e.destroyed=s,e.blockLen=a,e.outputLen=i,e.canXOF=l,e.oHash=r._cloneInto(e.oHash),e.iHash=o._cloneInto(e.iHash),e}clone(){return this._cloneInto()}destroy(){this.destroyed=!0,this.oHash.destroy(),this.iHash.destroy()}},b1=(()=>{let t=((e,r,o)=>new nc(e,r).update(o).digest());return t.create=(e,r)=>new nc(e,r),t})();function zC(t,e,r,o){rc(t);let n=Cm({dkLen:32,asyncTick:10},o),{c:s,dkLen:a,asyncTick:i}=n;if(vo(s,"c"),vo(a,"dkLen"),vo(i,"asyncTick"),s<1)throw new Error('"c" (iterations) must be >= 1');if(a<1)throw new Error('"dkLen" must be >= 1');if(a>(2**32-1)*t.outputLen)throw new Error("derived key too long");let l=Em(e,"password");try{let f=Em(r,"salt");try{let c=new Uint8Array(a),{iHash:u,oHash:p,outputLen:d}=b1.create(t,l),g=new Uint8Array(d),w=KC(u,p,f,g);return{c:s,dkLen:a,asyncTick:i,DK:c,outputLen:d,eng:w}}finally{typeof r=="string"&&$r(f)}}finally{typeof e=="string"&&$r(l)}}function KC(t,e,r,o){let n=new Uint8Array(4),s=Za(n),a=t._cloneInto().update(r),i=e._cloneInto(),l=t._cloneInto,f=e._cloneInto;return{u1:(c,u)=>{s.setInt32(0,c,!1),a._cloneInto(i).update(n).digestInto(o),e._cloneInto(i).update(o).digestInto(o),u.set(o.subarray(0,u.length))},rounds:(c,u)=>{for(let p=1;p<c;p++){l.call(t,i).update(o).digestInto(o),f.call(e,i).update(o).digestInto(o);for(let d=0;d<u.length;d++)u[d]^=o[d]}},output:c=>(t.destroy(),e.destroy(),a.destroy(),i.destroy(),$r(o),c)}}function w1(t,e,r,o){let{c:n,dkLen:s,DK:a,outputLen:i,eng:l}=zC(t,e,r,o);for(let f=1,c=0;c<s;f++,c+=i){let u=a.subarray(c,c+i);l.u1(f,u),l.rounds(n,u)}return l.output(a)}var sc=BigInt(4294967295),k1=BigInt(32);function XC(t,e=!1){return e?{h:Number(t&sc),l:Number(t>>k1&sc)}:{h:Number(t>>k1&sc)|0,l:Number(t&sc)|0}}function _1(t,e=!1){let r=t.length,o=new Uint32Array(r),n=new Uint32Array(r);for(let s=0;s<r;s++){let{h:a,l:i}=XC(t[s],e);[o[s],n[s]]=[a,i]}return[o,n]}var YC=t=>t/2**32|0,ZC=t=>t>>>0;function S1(t,e,r,o){let n=YC(r),s=ZC(r);t.setUint32(e,o?s:n,o),t.setUint32(e+4,o?n:s,o)}var Bm=(t,e,r)=>t>>>r,Rm=(t,e,r)=>t<<32-r|e>>>r,Ps=(t,e,r)=>t>>>r|e<<32-r,Os=(t,e,r)=>t<<32-r|e>>>r,El=(t,e,r)=>t<<64-r|e>>>r-32,Cl=(t,e,r)=>t>>>r-32|e<<64-r;function Ao(t,e,r,o){let n=(e>>>0)+(o>>>0);return{h:t+r+(n/2**32|0)|0,l:n|0}}var v1=(t,e,r)=>(t>>>0)+(e>>>0)+(r>>>0),A1=(t,e,r,o)=>e+r+o+(t/2**32|0)|0,T1=(t,e,r,o)=>(t>>>0)+(e>>>0)+(r>>>0)+(o>>>0),E1=(t,e,r,o,n)=>e+r+o+n+(t/2**32|0)|0,C1=(t,e,r,o,n)=>(t>>>0)+(e>>>0)+(r>>>0)+(o>>>0)+(n>>>0),P1=(t,e,r,o,n,s)=>e+r+o+n+s+(t/2**32|0)|0;function O1(t,e,r){return t&e^~t&r}function B1(t,e,r){return t&e^t&r^e&r}var Pl=class{blockLen;outputLen;canXOF=!1;padOffset;isLE;buffer;view;finished=!1;length=0;pos=0;destroyed=!1;constructor(e,r,o,n){this.blockLen=e,this.outputLen=r,this.padOffset=o,this.isLE=n,this.buffer=new Uint8Array(e),this.view=Za(this.buffer)}update(e){Ya(this),Mn(e);let{view:r,buffer:o,blockLen:n}=this,s=e.length,a=!1;for(let i=0;i<s;){let l=Math.min(n-this.pos,s-i);if(l===n){let f=Za(e);for(;n<=s-i;i+=n)this.process(f,i);a=!0;continue}o.set(i===0&&l===s?e:e.subarray(i,i+l),this.pos),this.pos+=l,i+=l,this.pos===n&&(this.process(r,0),this.pos=0,a=!0)}return this.length+=e.length,a&&this.roundClean(),this}digestInto(e){Ya(this),oc(e,this),this.finished=!0;let{buffer:r,view:o,blockLen:n,isLE:s}=this,{pos:a}=this;r[a++]=128,r.fill(0,a),this.padOffset>n-a&&(this.process(o,0),r.fill(0)),S1(o,n-8,this.length*8,s),this.process(o,0),this.roundClean();let i=e===r?o:Za(e),l=this.outputLen,f=l/4,c=this.get();if(l%4||f>c.length)throw new Error("invalid outputLen");for(let u=0;u<f;u++)i.setUint32(4*u,c[u],s)}digest(){let{buffer:e,outputLen:r}=this;this.digestInto(e);let o=e.slice(0,r);return this.destroy(),o}_cloneIntoMeta(e){let{buffer:r,length:o,finished:n,destroyed:s,pos:a}=this;return e.destroyed=s,e.finished=n,e.length=o,e.pos=a,a&&e.buffer.set(r),e}clone(){return this._cloneInto()}},R1=Uint32Array.from([1779033703,3144134277,1013904242,2773480762,1359893119,2600822924,528734635,1541459225]);var M1=Uint32Array.from([1779033703,4089235720,3144134277,2227873595,1013904242,4271175723,2773480762,1595750129,1359893119,2917565137,2600822924,725511199,528734635,4215389547,1541459225,327033209]);var QC=Uint32Array.from([1116352408,1899447441,3049323471,3921009573,961987163,1508970993,2453635748,2870763221,3624381080,310598401,607225278,1426881987,1925078388,2162078206,2614888103,3248222580,3835390401,4022224774,264347078,604807628,770255983,1249150122,1555081692,1996064986,2554220882,2821834349,2952996808,3210313671,3336571891,3584528711,113926993,338241895,666307205,773529912,1294757372,1396182291,1695183700,1986661051,2177026350,2456956037,2730485921,2820302411,3259730800,3345764771,3516065817,3600352804,4094571909,275423344,430227734,506948616,659060556,883997877,958139571,1322822218,1537002063,1747873779,1955562222,2024104815,2227730452,2361852424,2428436474,2756734187,3204031479,3329325298]),Ln=new Uint32Array(64),Mm=class extends Pl{A=0;B=0;C=0;D=0;E=0;F=0;G=0;H=0;constructor(e,r){super(64,e,8,!1),this.A=r[0]|0,this.B=r[1]|0,this.C=r[2]|0,this.D=r[3]|0,this.E=r[4]|0,this.F=r[5]|0,this.G=r[6]|0,this.H=r[7]|0}get(){let{A:e,B:r,C:o,D:n,E:s,F:a,G:i,H:l}=this;return[e,r,o,n,s,a,i,l]}set(e,r,o,n,s,a,i,l){this.A=e|0,this.B=r|0,this.C=o|0,this.D=n|0,this.E=s|0,this.F=a|0,this.G=i|0,this.H=l|0}_cloneInto(e){return(e||=new this.constructor).set(...this.get()),this._cloneIntoMeta(e)}process(e,r){for(let u=0;u<16;u++,r+=4)Ln[u]=e.getUint32(r,!1);for(let u=16;u<64;u++){let p=Ln[u-15],d=Ln[u-2],g=oo(p,7)^oo(p,18)^p>>>3,w=oo(d,17)^oo(d,19)^d>>>10;Ln[u]=w+Ln[u-7]+g+Ln[u-16]|0}let{A:o,B:n,C:s,D:a,E:i,F:l,G:f,H:c}=this;for(let u=0;u<64;u++){let p=oo(i,6)^oo(i,11)^oo(i,25),d=c+p+O1(i,l,f)+QC[u]+Ln[u]|0,w=(oo(o,2)^oo(o,13)^oo(o,22))+B1(o,n,s)|0;c=f,f=l,l=i,i=a+d|0,a=s,s=n,n=o,o=d+w|0}o=o+this.A|0,n=n+this.B|0,s=s+this.C|0,a=a+this.D|0,i=i+this.E|0,l=l+this.F|0,f=f+this.G|0,c=c+this.H|0,this.set(o,n,s,a,i,l,f,c)}roundClean(){$r(Ln)}destroy(){this.destroyed=!0,this.set(0,0,0,0,0,0,0,0),$r(this.buffer)}},Lm=class extends Mm{constructor(){super(32,R1)}};var L1=_1(["0x428a2f98d728ae22","0x7137449123ef65cd","0xb5c0fbcfec4d3b2f","0xe9b5dba58189dbbc","0x3956c25bf348b538","0x59f111f1b605d019","0x923f82a4af194f9b","0xab1c5ed5da6d8118","0xd807aa98a3030242","0x12835b0145706fbe","0x243185be4ee4b28c","0x550c7dc3d5ffb4e2","0x72be5d74f27b896f","0x80deb1fe3b1696b1","0x9bdc06a725c71235","0xc19bf174cf692694","0xe49b69c19ef14ad2","0xefbe4786384f25e3","0x0fc19dc68b8cd5b5","0x240ca1cc77ac9c65","0x2de92c6f592b0275","0x4a7484aa6ea6e483","0x5cb0a9dcbd41fbd4","0x76f988da831153b5","0x983e5152ee66dfab","0xa831c66d2db43210","0xb00327c898fb213f","0xbf597fc7beef0ee4","0xc6e00bf33da88fc2","0xd5a79147930aa725","0x06ca6351e003826f","0x142929670a0e6e70","0x27b70a8546d22ffc","0x2e1b21385c26c926","0x4d2c6dfc5ac42aed","0x53380d139d95b3df","0x650a73548baf63de","0x766a0abb3c77b2a8","0x81c2c92e47edaee6","0x92722c851482353b","0xa2bfe8a14cf10364","0xa81a664bbc423001","0xc24b8b70d0f89791","0xc76c51a30654be30","0xd192e819d6ef5218","0xd69906245565a910","0xf40e35855771202a","0x106aa07032bbd1b8","0x19a4c116b8d2d0c8","0x1e376c085141ab53","0x2748774cdf8eeb99","0x34b0bcb5e19b48a8","0x391c0cb3c5c95a63","0x4ed8aa4ae3418acb","0x5b9cca4f7763e373","0x682e6ff3d6b2b8a3","0x748f82ee5defb2fc","0x78a5636f43172f60","0x84c87814a1f0ab72","0x8cc702081a6439ec","0x90befffa23631e28","0xa4506cebde82bde9","0xbef9a3f7b2c67915","0xc67178f2e372532b","0xca273eceea26619c","0xd186b8c721c0c207","0xeada7dd6cde0eb1e","0xf57d4f7fee6ed178","0x06f067aa72176fba","0x0a637dc5a2c898a6","0x113f9804bef90dae","0x1b710b35131c471b","0x28db77f523047d84","0x32caab7b40c72493","0x3c9ebe0a15c9bebc","0x431d67c49c100d4c","0x4cc5d4becb3e42b6","0x597f299cfc657e2a","0x5fcb6fab3ad6faec","0x6c44198c4a475817"].map(t=>BigInt(t))),e8=L1[0],t8=L1[1],Un=new Uint32Array(80),In=new Uint32Array(80),Um=class extends Pl{Ah=0;Al=0;Bh=0;Bl=0;Ch=0;Cl=0;Dh=0;Dl=0;Eh=0;El=0;Fh=0;Fl=0;Gh=0;Gl=0;Hh=0;Hl=0;constructor(e,r){super(128,e,16,!1),this.Ah=r[0]|0,this.Al=r[1]|0,this.Bh=r[2]|0,this.Bl=r[3]|0,this.Ch=r[4]|0,this.Cl=r[5]|0,this.Dh=r[6]|0,this.Dl=r[7]|0,this.Eh=r[8]|0,this.El=r[9]|0,this.Fh=r[10]|0,this.Fl=r[11]|0,this.Gh=r[12]|0,this.Gl=r[13]|0,this.Hh=r[14]|0,this.Hl=r[15]|0}get(){let{Ah:e,Al:r,Bh:o,Bl:n,Ch:s,Cl:a,Dh:i,Dl:l,Eh:f,El:c,Fh:u,Fl:p,Gh:d,Gl:g,Hh:w,Hl:y}=this;return[e,r,o,n,s,a,i,l,f,c,u,p,d,g,w,y]}set(e,r,o,n,s,a,i,l,f,c,u,p,d,g,w,y){this.Ah=e|0,this.Al=r|0,this.Bh=o|0,this.Bl=n|0,this.Ch=s|0,this.Cl=a|0,this.Dh=i|0,this.Dl=l|0,this.Eh=f|0,this.El=c|0,this.Fh=u|0,this.Fl=p|0,this.Gh=d|0,this.Gl=g|0,this.Hh=w|0,this.Hl=y|0}_cloneInto(e){return(e||=new this.constructor).set(...this.get()),this._cloneIntoMeta(e)}process(e,r){for(let A=0;A<16;A++,r+=4)Un[A]=e.getUint32(r),In[A]=e.getUint32(r+=4);for(let A=16;A<80;A++){let _=Un[A-15]|0,T=In[A-15]|0,E=Ps(_,T,1)^Ps(_,T,8)^Bm(_,T,7),O=Os(_,T,1)^Os(_,T,8)^Rm(_,T,7),P=Un[A-2]|0,W=In[A-2]|0,q=Ps(P,W,19)^El(P,W,61)^Bm(P,W,6),L=Os(P,W,19)^Cl(P,W,61)^Rm(P,W,6),$=T1(O,L,In[A-7],In[A-16]),F=E1($,E,q,Un[A-7],Un[A-16]);Un[A]=F|0,In[A]=$|0}let{Ah:o,Al:n,Bh:s,Bl:a,Ch:i,Cl:l,Dh:f,Dl:c,Eh:u,El:p,Fh:d,Fl:g,Gh:w,Gl:y,Hh:S,Hl:b}=this;for(let A=0;A<80;A++){let _=Ps(u,p,14)^Ps(u,p,18)^El(u,p,41),T=Os(u,p,14)^Os(u,p,18)^Cl(u,p,41),E=u&d^~u&w,O=p&g^~p&y,P=C1(b,T,O,t8[A],In[A]),W=P1(P,S,_,E,e8[A],Un[A]),q=P|0,L=Ps(o,n,28)^El(o,n,34)^El(o,n,39),$=Os(o,n,28)^Cl(o,n,34)^Cl(o,n,39),F=o&s^o&i^s&i,H=n&a^n&l^a&l;S=w|0,b=y|0,w=d|0,y=g|0,d=u|0,g=p|0,{h:u,l:p}=Ao(f|0,c|0,W|0,q|0),f=i|0,c=l|0,i=s|0,l=a|0,s=o|0,a=n|0;let z=v1(q,$,H);o=A1(z,W,L,F),n=z|0}({h:o,l:n}=Ao(this.Ah|0,this.Al|0,o|0,n|0)),{h:s,l:a}=Ao(this.Bh|0,this.Bl|0,s|0,a|0),{h:i,l}=Ao(this.Ch|0,this.Cl|0,i|0,l|0),{h:f,l:c}=Ao(this.Dh|0,this.Dl|0,f|0,c|0),{h:u,l:p}=Ao(this.Eh|0,this.El|0,u|0,p|0),{h:d,l:g}=Ao(this.Fh|0,this.Fl|0,d|0,g|0),{h:w,l:y}=Ao(this.Gh|0,this.Gl|0,w|0,y|0),{h:S,l:b}=Ao(this.Hh|0,this.Hl|0,S|0,b|0),this.set(o,n,s,a,i,l,f,c,u,p,d,g,w,y,S,b)}roundClean(){$r(Un,In)}destroy(){this.destroyed=!0,$r(this.buffer),this.set(0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0)}},Im=class extends Um{constructor(){super(64,M1)}};var U1=Pm(()=>new Lm,Om(1));var I1=Pm(()=>new Im,Om(3));var r8=t=>t[0]==="\u3042\u3044\u3053\u304F\u3057\u3093";function F1(t){for(let e=0;e<t.length;e++){let r=t.charCodeAt(e);if(r>=55296&&r<=56319){if(e+1>=t.length)return!1;let o=t.charCodeAt(++e);if(o<56320||o>57343)return!1}else if(r>=56320&&r<=57343)return!1}return!0}function D1(t){if(typeof t!="string")throw new TypeError("invalid mnemonic type: "+typeof t);if(!F1(t))throw new TypeError("expected well-formed Unicode string");return t.normalize("NFKD")}function N1(t){let e=D1(t),r=e.split(" ");if(![12,15,18,21,24].includes(r.length))throw new Error("Invalid mnemonic");return{nfkd:e,words:r}}function H1(t){if(Mn(t),![16,20,24,28,32].includes(t.length))throw new RangeError("invalid entropy length")}function q1(t,e=128){if(vo(e),e%32!==0||e>256)throw new RangeError("Invalid entropy");return a8(y1(e/8),t)}var j1=t=>{let e=8-t.length/4;return U1(t)[0]>>e<<e};function $1(t){if(!Array.isArray(t)||t.length!==2048||typeof t[0]!="string")throw new TypeError("Wordlist: expected array of 2048 strings");t.forEach(e=>{if(typeof e!="string")throw new TypeError("wordlist: non-string element: "+e);if(!F1(e))throw new TypeError("wordlist: expected well-formed Unicode string")})}function o8(t,e){$1(e);let r=new Uint8Array(t.length+1);r.set(t),r[t.length]=j1(t);let o=[],n=0,s=0;for(let a of r)n=n<<8|a,s+=8,s>=11&&(s-=11,o.push(e[n>>>s&2047]),n&=(1<<s)-1);return o}function n8(t,e){$1(e);let r=t.length/3*4,o=new Uint8Array(r+1),n=0,s=0,a=0;for(let l of t){let f=e.indexOf(l);if(f===-1)throw new Error("Unknown word: "+l);for(n=n<<11|f,s+=11;s>=8;)s-=8,o[a++]=n>>>s&255;n&=(1<<s)-1}s>0&&(o[a]=n<<8-s);let i=o.subarray(0,r);if(o[r]!==j1(i))throw new Error("Invalid checksum");return Uint8Array.from(i)}function s8(t,e){let{words:r}=N1(t),o=n8(r,e);return H1(o),o}function a8(t,e){return H1(t),o8(t,e).join(r8(e)?"\u3000":" ")}function W1(t,e){try{s8(t,e)}catch{return!1}return!0}var i8=t=>{if(typeof t!="string")throw new TypeError("invalid passphrase type: "+typeof t);return D1("mnemonic"+t)};function V1(t,e=""){return w1(I1,N1(t).nfkd,i8(e),{c:2048,dkLen:64})}var ac=Object.freeze(`abandon
ability
able
about
above
absent
absorb
abstract
absurd
abuse
access
accident
account
accuse
achieve
acid
acoustic
acquire
across
act
action
actor
actress
actual
adapt
add
addict
address
adjust
admit
adult
advance
advice
aerobic
affair
afford
afraid
again
age
agent
agree
ahead
aim
air
airport
aisle
alarm
album
alcohol
alert
alien
all
alley
allow
almost
alone
alpha
already
also
alter
always
amateur
amazing
among
amount
amused
analyst
anchor
ancient
anger
angle
angry
animal
ankle
announce
annual
another
answer
antenna
antique
anxiety
any
apart
apology
appear
apple
approve
april
arch
arctic
area
arena
argue
arm
armed
armor
army
around
arrange
arrest
arrive
arrow
art
artefact
artist
artwork
ask
aspect
assault
asset
assist
assume
asthma
athlete
atom
attack
attend
attitude
attract
auction
audit
august
aunt
author
auto
autumn
average
avocado
avoid
awake
aware
away
awesome
awful
awkward
axis
baby
bachelor
bacon
badge
bag
balance
balcony
ball
bamboo
banana
banner
bar
barely
bargain
barrel
base
basic
basket
battle
beach
bean
beauty
because
become
beef
before
begin
behave
behind
believe
below
belt
bench
benefit
best
betray
better
between
beyond
bicycle
bid
bike
bind
biology
bird
birth
bitter
black
blade
blame
blanket
blast
bleak
bless
blind
blood
blossom
blouse
blue
blur
blush
board
boat
body
boil
bomb
bone
bonus
book
boost
border
boring
borrow
boss
bottom
bounce
box
boy
bracket
brain
brand
brass
brave
bread
breeze
brick
bridge
brief
bright
bring
brisk
broccoli
broken
bronze
broom
brother
brown
brush
bubble
buddy
budget
buffalo
build
bulb
bulk
bullet
bundle
bunker
burden
burger
burst
bus
business
busy
butter
buyer
buzz
cabbage
cabin
cable
cactus
cage
cake
call
calm
camera
camp
can
canal
cancel
candy
cannon
canoe
canvas
canyon
capable
capital
captain
car
carbon
card
cargo
carpet
carry
cart
case
cash
casino
castle
casual
cat
catalog
catch
category
cattle
caught
cause
caution
cave
ceiling
celery
cement
census
century
cereal
certain
chair
chalk
champion
change
chaos
chapter
charge
chase
chat
cheap
check
cheese
chef
cherry
chest
chicken
chief
child
chimney
choice
choose
chronic
chuckle
chunk
churn
cigar
cinnamon
circle
citizen
city
civil
claim
clap
clarify
claw
clay
clean
clerk
clever
click
client
cliff
climb
clinic
clip
clock
clog
close
cloth
cloud
clown
club
clump
cluster
clutch
coach
coast
coconut
code
coffee
coil
coin
collect
color
column
combine
come
comfort
comic
common
company
concert
conduct
confirm
congress
connect
consider
control
convince
cook
cool
copper
copy
coral
core
corn
correct
cost
cotton
couch
country
couple
course
cousin
cover
coyote
crack
cradle
craft
cram
crane
crash
crater
crawl
crazy
cream
credit
creek
crew
cricket
crime
crisp
critic
crop
cross
crouch
crowd
crucial
cruel
cruise
crumble
crunch
crush
cry
crystal
cube
culture
cup
cupboard
curious
current
curtain
curve
cushion
custom
cute
cycle
dad
damage
damp
dance
danger
daring
dash
daughter
dawn
day
deal
debate
debris
decade
december
decide
decline
decorate
decrease
deer
defense
define
defy
degree
delay
deliver
demand
demise
denial
dentist
deny
depart
depend
deposit
depth
deputy
derive
describe
desert
design
desk
despair
destroy
detail
detect
develop
device
devote
diagram
dial
diamond
diary
dice
diesel
diet
differ
digital
dignity
dilemma
dinner
dinosaur
direct
dirt
disagree
discover
disease
dish
dismiss
disorder
display
distance
divert
divide
divorce
dizzy
doctor
document
dog
doll
dolphin
domain
donate
donkey
donor
door
dose
double
dove
draft
dragon
drama
drastic
draw
dream
dress
drift
drill
drink
drip
drive
drop
drum
dry
duck
dumb
dune
during
dust
dutch
duty
dwarf
dynamic
eager
eagle
early
earn
earth
easily
east
easy
echo
ecology
economy
edge
edit
educate
effort
egg
eight
either
elbow
elder
electric
elegant
element
elephant
elevator
elite
else
embark
embody
embrace
emerge
emotion
employ
empower
empty
enable
enact
end
endless
endorse
enemy
energy
enforce
engage
engine
enhance
enjoy
enlist
enough
enrich
enroll
ensure
enter
entire
entry
envelope
episode
equal
equip
era
erase
erode
erosion
error
erupt
escape
essay
essence
estate
eternal
ethics
evidence
evil
evoke
evolve
exact
example
excess
exchange
excite
exclude
excuse
execute
exercise
exhaust
exhibit
exile
exist
exit
exotic
expand
expect
expire
explain
expose
express
extend
extra
eye
eyebrow
fabric
face
faculty
fade
faint
faith
fall
false
fame
family
famous
fan
fancy
fantasy
farm
fashion
fat
fatal
father
fatigue
fault
favorite
feature
february
federal
fee
feed
feel
female
fence
festival
fetch
fever
few
fiber
fiction
field
figure
file
film
filter
final
find
fine
finger
finish
fire
firm
first
fiscal
fish
fit
fitness
fix
flag
flame
flash
flat
flavor
flee
flight
flip
float
flock
floor
flower
fluid
flush
fly
foam
focus
fog
foil
fold
follow
food
foot
force
forest
forget
fork
fortune
forum
forward
fossil
foster
found
fox
fragile
frame
frequent
fresh
friend
fringe
frog
front
frost
frown
frozen
fruit
fuel
fun
funny
furnace
fury
future
gadget
gain
galaxy
gallery
game
gap
garage
garbage
garden
garlic
garment
gas
gasp
gate
gather
gauge
gaze
general
genius
genre
gentle
genuine
gesture
ghost
giant
gift
giggle
ginger
giraffe
girl
give
glad
glance
glare
glass
glide
glimpse
globe
gloom
glory
glove
glow
glue
goat
goddess
gold
good
goose
gorilla
gospel
gossip
govern
gown
grab
grace
grain
grant
grape
grass
gravity
great
green
grid
grief
grit
grocery
group
grow
grunt
guard
guess
guide
guilt
guitar
gun
gym
habit
hair
half
hammer
hamster
hand
happy
harbor
hard
harsh
harvest
hat
have
hawk
hazard
head
health
heart
heavy
hedgehog
height
hello
helmet
help
hen
hero
hidden
high
hill
hint
hip
hire
history
hobby
hockey
hold
hole
holiday
hollow
home
honey
hood
hope
horn
horror
horse
hospital
host
hotel
hour
hover
hub
huge
human
humble
humor
hundred
hungry
hunt
hurdle
hurry
hurt
husband
hybrid
ice
icon
idea
identify
idle
ignore
ill
illegal
illness
image
imitate
immense
immune
impact
impose
improve
impulse
inch
include
income
increase
index
indicate
indoor
industry
infant
inflict
inform
inhale
inherit
initial
inject
injury
inmate
inner
innocent
input
inquiry
insane
insect
inside
inspire
install
intact
interest
into
invest
invite
involve
iron
island
isolate
issue
item
ivory
jacket
jaguar
jar
jazz
jealous
jeans
jelly
jewel
job
join
joke
journey
joy
judge
juice
jump
jungle
junior
junk
just
kangaroo
keen
keep
ketchup
key
kick
kid
kidney
kind
kingdom
kiss
kit
kitchen
kite
kitten
kiwi
knee
knife
knock
know
lab
label
labor
ladder
lady
lake
lamp
language
laptop
large
later
latin
laugh
laundry
lava
law
lawn
lawsuit
layer
lazy
leader
leaf
learn
leave
lecture
left
leg
legal
legend
leisure
lemon
lend
length
lens
leopard
lesson
letter
level
liar
liberty
library
license
life
lift
light
like
limb
limit
link
lion
liquid
list
little
live
lizard
load
loan
lobster
local
lock
logic
lonely
long
loop
lottery
loud
lounge
love
loyal
lucky
luggage
lumber
lunar
lunch
luxury
lyrics
machine
mad
magic
magnet
maid
mail
main
major
make
mammal
man
manage
mandate
mango
mansion
manual
maple
marble
march
margin
marine
market
marriage
mask
mass
master
match
material
math
matrix
matter
maximum
maze
meadow
mean
measure
meat
mechanic
medal
media
melody
melt
member
memory
mention
menu
mercy
merge
merit
merry
mesh
message
metal
method
middle
midnight
milk
million
mimic
mind
minimum
minor
minute
miracle
mirror
misery
miss
mistake
mix
mixed
mixture
mobile
model
modify
mom
moment
monitor
monkey
monster
month
moon
moral
more
morning
mosquito
mother
motion
motor
mountain
mouse
move
movie
much
muffin
mule
multiply
muscle
museum
mushroom
music
must
mutual
myself
mystery
myth
naive
name
napkin
narrow
nasty
nation
nature
near
neck
need
negative
neglect
neither
nephew
nerve
nest
net
network
neutral
never
news
next
nice
night
noble
noise
nominee
noodle
normal
north
nose
notable
note
nothing
notice
novel
now
nuclear
number
nurse
nut
oak
obey
object
oblige
obscure
observe
obtain
obvious
occur
ocean
october
odor
off
offer
office
often
oil
okay
old
olive
olympic
omit
once
one
onion
online
only
open
opera
opinion
oppose
option
orange
orbit
orchard
order
ordinary
organ
orient
original
orphan
ostrich
other
outdoor
outer
output
outside
oval
oven
over
own
owner
oxygen
oyster
ozone
pact
paddle
page
pair
palace
palm
panda
panel
panic
panther
paper
parade
parent
park
parrot
party
pass
patch
path
patient
patrol
pattern
pause
pave
payment
peace
peanut
pear
peasant
pelican
pen
penalty
pencil
people
pepper
perfect
permit
person
pet
phone
photo
phrase
physical
piano
picnic
picture
piece
pig
pigeon
pill
pilot
pink
pioneer
pipe
pistol
pitch
pizza
place
planet
plastic
plate
play
please
pledge
pluck
plug
plunge
poem
poet
point
polar
pole
police
pond
pony
pool
popular
portion
position
possible
post
potato
pottery
poverty
powder
power
practice
praise
predict
prefer
prepare
present
pretty
prevent
price
pride
primary
print
priority
prison
private
prize
problem
process
produce
profit
program
project
promote
proof
property
prosper
protect
proud
provide
public
pudding
pull
pulp
pulse
pumpkin
punch
pupil
puppy
purchase
purity
purpose
purse
push
put
puzzle
pyramid
quality
quantum
quarter
question
quick
quit
quiz
quote
rabbit
raccoon
race
rack
radar
radio
rail
rain
raise
rally
ramp
ranch
random
range
rapid
rare
rate
rather
raven
raw
razor
ready
real
reason
rebel
rebuild
recall
receive
recipe
record
recycle
reduce
reflect
reform
refuse
region
regret
regular
reject
relax
release
relief
rely
remain
remember
remind
remove
render
renew
rent
reopen
repair
repeat
replace
report
require
rescue
resemble
resist
resource
response
result
retire
retreat
return
reunion
reveal
review
reward
rhythm
rib
ribbon
rice
rich
ride
ridge
rifle
right
rigid
ring
riot
ripple
risk
ritual
rival
river
road
roast
robot
robust
rocket
romance
roof
rookie
room
rose
rotate
rough
round
route
royal
rubber
rude
rug
rule
run
runway
rural
sad
saddle
sadness
safe
sail
salad
salmon
salon
salt
salute
same
sample
sand
satisfy
satoshi
sauce
sausage
save
say
scale
scan
scare
scatter
scene
scheme
school
science
scissors
scorpion
scout
scrap
screen
script
scrub
sea
search
season
seat
second
secret
section
security
seed
seek
segment
select
sell
seminar
senior
sense
sentence
series
service
session
settle
setup
seven
shadow
shaft
shallow
share
shed
shell
sheriff
shield
shift
shine
ship
shiver
shock
shoe
shoot
shop
short
shoulder
shove
shrimp
shrug
shuffle
shy
sibling
sick
side
siege
sight
sign
silent
silk
silly
silver
similar
simple
since
sing
siren
sister
situate
six
size
skate
sketch
ski
skill
skin
skirt
skull
slab
slam
sleep
slender
slice
slide
slight
slim
slogan
slot
slow
slush
small
smart
smile
smoke
smooth
snack
snake
snap
sniff
snow
soap
soccer
social
sock
soda
soft
solar
soldier
solid
solution
solve
someone
song
soon
sorry
sort
soul
sound
soup
source
south
space
spare
spatial
spawn
speak
special
speed
spell
spend
sphere
spice
spider
spike
spin
spirit
split
spoil
sponsor
spoon
sport
spot
spray
spread
spring
spy
square
squeeze
squirrel
stable
stadium
staff
stage
stairs
stamp
stand
start
state
stay
steak
steel
stem
step
stereo
stick
still
sting
stock
stomach
stone
stool
story
stove
strategy
street
strike
strong
struggle
student
stuff
stumble
style
subject
submit
subway
success
such
sudden
suffer
sugar
suggest
suit
summer
sun
sunny
sunset
super
supply
supreme
sure
surface
surge
surprise
surround
survey
suspect
sustain
swallow
swamp
swap
swarm
swear
sweet
swift
swim
swing
switch
sword
symbol
symptom
syrup
system
table
tackle
tag
tail
talent
talk
tank
tape
target
task
taste
tattoo
taxi
teach
team
tell
ten
tenant
tennis
tent
term
test
text
thank
that
theme
then
theory
there
they
thing
this
thought
three
thrive
throw
thumb
thunder
ticket
tide
tiger
tilt
timber
time
tiny
tip
tired
tissue
title
toast
tobacco
today
toddler
toe
together
toilet
token
tomato
tomorrow
tone
tongue
tonight
tool
tooth
top
topic
topple
torch
tornado
tortoise
toss
total
tourist
toward
tower
town
toy
track
trade
traffic
tragic
train
transfer
trap
trash
travel
tray
treat
tree
trend
trial
tribe
trick
trigger
trim
trip
trophy
trouble
truck
true
truly
trumpet
trust
truth
try
tube
tuition
tumble
tuna
tunnel
turkey
turn
turtle
twelve
twenty
twice
twin
twist
two
type
typical
ugly
umbrella
unable
unaware
uncle
uncover
under
undo
unfair
unfold
unhappy
uniform
unique
unit
universe
unknown
unlock
until
unusual
unveil
update
upgrade
uphold
upon
upper
upset
urban
urge
usage
use
used
useful
useless
usual
utility
vacant
vacuum
vague
valid
valley
valve
van
vanish
vapor
various
vast
vault
vehicle
velvet
vendor
venture
venue
verb
verify
version
very
vessel
veteran
viable
vibrant
vicious
victory
video
view
village
vintage
violin
virtual
virus
visa
visit
visual
vital
vivid
vocal
voice
void
volcano
volume
vote
voyage
wage
wagon
wait
walk
wall
walnut
want
warfare
warm
warrior
wash
wasp
waste
water
wave
way
wealth
weapon
wear
weasel
weather
web
wedding
weekend
weird
welcome
west
wet
whale
what
wheat
wheel
when
where
whip
whisper
wide
width
wife
wild
will
win
window
wine
wing
wink
winner
winter
wire
wisdom
wise
wish
witness
wolf
woman
wonder
wood
wool
word
work
world
worry
worth
wrap
wreck
wrestle
wrist
write
wrong
yard
year
yellow
you
young
youth
zebra
zero
zone
zoo`.split(`
`));var Fm="smt wallet",l8=[44,7564660,0],f8=2**31,u8={N:2**17,r:8,p:1,dkLen:32},Dm=8,ic=t=>Uint8Array.from(Re(t)),Nm=t=>new TextEncoder().encode(t);function c8(t){let{version:e,publicKey:r,salt:o,nonce:n,phrase:s}=ip(t),a=[e,r,o,n,s].join(" ");return/^1 [0-9a-f]{64} [0-9a-f]{32} [0-9a-f]{24} ([0-9a-f]{2})+$/.test(a)}function Ol(){let t=dn(Fm,{test:c8});return t===void 0?void 0:JSON.parse(t)}var Ja=new Gt(void 0);function G1(){Ol()?.phrase!==Ja.value?.phrase&&Ja.set(Ol())}var z1=()=>q1(ac,256);function K1(t){let e=t.normalize("NFKD").toLowerCase().split(/\s+/).filter(Boolean),r=e.findIndex(o=>!ac.includes(o));if(r>=0)throw new Error(`Word ${r+1} is mistyped.`);if(![12,15,18,21,24].includes(e.length))throw new Error(`A phrase has 12, 15, 18, 21 or 24 words, not ${e.length}.`);if(!W1(e.join(" "),ac))throw new Error("A word is wrong, or two words are swapped.");return e.join(" ")}function Hm(t){let e=Gi(da,Nm("ed25519 seed"),V1(t));for(let r of l8){let[o,n]=[e.subarray(0,32),e.subarray(32)],s=he(Uint8Array.of(0),o,Lo(f8+r,4));e=Gi(da,n,s)}return ga.import(le(e.subarray(0,32)))}async function X1({publicKey:t,salt:e,nonce:r},o){let n=await h1(Nm(o.normalize("NFKD")),ic(e),u8),s=["encrypt","decrypt"];return[{name:"AES-GCM",iv:ic(r),additionalData:ic(t)},await crypto.subtle.importKey("raw",Uint8Array.from(n),"AES-GCM",!1,s)]}async function Y1(t,e){let r={version:1,publicKey:le(Hm(t).publicKey),salt:le(mo(16)),nonce:le(mo(12))},o=await crypto.subtle.encrypt(...await X1(r,e),Nm(t));if(Ol())throw new Error("Another tab has made a wallet meanwhile. Reload to see it.");let n={...r,phrase:le(new Uint8Array(o))};localStorage.setItem(Fm,JSON.stringify(n)),navigator.storage?.persist?.(),Ja.set(n)}async function lc(t,e){let r=await crypto.subtle.decrypt(...await X1(t,e),ic(t.phrase)).catch(()=>Promise.reject(new Error("The passphrase is wrong.")));return new TextDecoder().decode(r)}function Z1(t){Ol()?.phrase===t.phrase&&localStorage.removeItem(Fm),Ja.set(Ol())}var d8=1500,p8=864e5,m8={declined:"the user has declined the request",outcome_unknown:"the user has approved the request before, so it may have happened",abandoned:"the user has given up a request that is too old"};function qm(t,e=!1,r="declined"){t.reply({error:{kind:r,message:m8[r],signed:e}}),t.leave()}function $m({of:{kind:t,origin:e}}){return t==="user"?null:h("p",{id:"asker",class:"asker",children:e?h(_e,{children:["Asked by ",h("b",{children:e})]}):"Asked by a link or a code. The wallet cannot tell who has made it."})}function J1({sender:t,action:e,agree:r}){let o=()=>(t.reply(r()),t.leave());return h("div",{class:"choices",children:[h("button",{onClick:()=>qm(t),children:"Decline"}),h("button",{class:"primary",disabled:!vm(),onClick:o,children:e})]})}function Q1({sender:t}){let{address:e,vault:r}=it();return h(Vt,{title:"Share your address?",children:[h($m,{of:t}),h(lt,{children:[h(yt,{of:e,full:!0}),h("p",{children:"With it, the site can see your balance and your payments. It cannot spend anything."}),h(J1,{sender:t,action:"Share",agree:()=>({publicKey:r.publicKey})})]})]})}function e2({sender:t,plan:{asset:e}}){return h(Vt,{title:"Add an asset to your list?",children:[h($m,{of:t}),h(lt,{children:[h(Cs,{of:e}),h("p",{children:"Anybody can copy a name, so check the address."}),h(J1,{sender:t,action:"Add",agree:()=>(Ka(e.address,!0),{})})]})]})}var jm=({id:t,error:e})=>!!e?.is("too_old","revoked")&&Date.now()-jo(t)>p8;function h8(t,e){let r=t.error;return r.is("insufficient_funds")?"At the last try you had too little money for this.":jm(t)?"The node says that this request is too old to tell whether it has happened. Find that out before you begin anew.":r.is("too_old","revoked")?"The node cannot tell whether this has happened. Try again later.":r.details.signed===!1?`This try has signed nothing: ${Ke(r.message)}.`:e?"There is no answer yet, so this may be paid, now or later. It is never paid twice.":`There is no answer yet. The call runs at most once, within five minutes of the request. (${Ke(r.message)})`}function g8({error:t},e){return e?t?"Not paid":"Paid":t?"The call has not succeeded":"Done"}function x8({ending:{paid:t,error:e},isPayment:r}){return e?.is("cancelled")?h(Pe,{children:"Cancelled. This request will never pay."}):e?.is("expired")?h(Pe,{tone:"warn",children:"The call has expired without running."}):e?h(Pe,{tone:"bad",children:[r&&e.refused?"The object has refused it, and sends the money back, less the fee.":"It has failed."," ",h("div",{children:["Reason: ",h(ar,{text:JSON.stringify(e.message)})]})]}):t?.replayed?h(Pe,{tone:"info",children:"You had already paid this. Nothing more was paid."}):h(Pe,{tone:"info",children:r?"Paid.":"Done."})}function y8({request:t},e){let{address:r}=it();return It(async()=>{if(!e||!t.amount)return!1;let n={address:r,ids:[$o({...t,id:e})]};return(await pt.call("smt_getRequests",n)).requests[0].state==="paid"},"").reply??!1}function t2({sender:t,plan:e}){let{network:r,address:o}=it(),n=It(()=>u1(r,e,o),o),s=e.request.amount?"Approve this payment?":"Approve this call?",[a,i]=Le(s);return h(Vt,{title:a,children:[h($m,{of:t}),n.reply===void 0?h(sr,{of:n.error,what:"Your gas"}):h(lt,{children:[h(d1,{plan:e,gasMoney:n.reply}),h(b8,{sender:t,plan:e,gasMoney:n.reply,setHeading:i})]})]})}function b8({sender:t,plan:e,gasMoney:r,setHeading:o}){let{network:n,address:s,vault:a}=it(),{request:i,asset:l}=e,f=Kr(()=>new Da(s,vn(i)),[]),c=Oo(i.id??f.id),[u,p]=Le(),[d,g]=Le(!1),[w,y]=[vm(),y8(e,c.current)],[S,b]=[!!i.amount,u?.error],A=u&&(!b||b.final);wt(()=>{A&&(f.close(u.id),o(g8(u,S)),!b&&t.kind==="site"&&setTimeout(t.leave,d8))},[u]);let _=async({passphrase:O,isListed:P},W)=>{let q=Hm(await lc(a,O)),L=c.current??await zo(n).newId(i.payee),$=i.id??f.begin(L),F=c.current??=$;P&&Ka(l.address,!0);let H={network:n,plan:e,key:q,id:F,gasMoney:r,isUnwanted:W==="cancel"};try{p({id:F,paid:await c1({...H,proven:t.reply})})}catch(z){let j=xl(z);j.details.signed===!1?f.abandon(F):g(!0),p({id:F,error:j})}},T=()=>{let O=d||y?"outcome_unknown":"declined";if(!u||!jm(u))return qm(t,d,O);f.close(u.id),qm(t,d,"abandoned")},E=u?.paid?.id??b?.details.id;return A?h(_e,{children:[h(x8,{ending:u,isPayment:S}),h(Pn,{of:[["Payment",E&&h("span",{id:"payment",children:h(yt,{of:E,full:!0})})]]}),h("button",{onClick:t.leave,children:"Close"})]}):h(_e,{children:[(S||r>0n)&&!y&&h(w8,{needed:(i.amount||r)+n.fee}),h(k8,{plan:e}),y&&h(Pe,{children:"The node says that you have paid this already. It will not be paid twice, so approve it again to get the receipt."}),h(Sr,{submit:_,children:[l&&!Ko.value.includes(l.address)&&h("label",{class:"option",children:[h("input",{type:"checkbox",name:"isListed",defaultChecked:!0}),h("span",{children:["Show ",l===e.call?.asset?"this asset":h(Cs,{of:l})," in my wallet"]})]}),t.origin&&h("small",{class:"quiet",children:"If you approve, the site learns your address."}),h(Qu,{}),b&&h(Pe,{tone:"warn",children:h8(u,S)}),h("div",{class:"choices",children:[h("button",{type:"button",onClick:T,children:u&&jm(u)?"Begin anew":d?"Decide later":y?"Close":"Decline"}),h("button",{class:"primary",disabled:!w,children:b?S?"Pay":"Try again":"Approve"})]}),d&&S&&h("button",{id:"cancel",children:"Cancel the payment, for a fee"})]})]})}function w8({needed:t}){let{live:e}=Gu(it().address);if(!e)return null;let r=t-BigInt(e.balance);return h(_e,{children:[h(Pn,{of:[["You have",h("output",{id:"balance",children:h(Ut,{of:e.balance})})]]}),r>0n&&h(_e,{children:[h(Pe,{tone:"warn",children:["You lack ",h(Ut,{of:r}),"."]}),h(ec,{})]})]})}function k8({plan:{call:t}}){let{address:e}=it();return It(async()=>!t?.gift||r1(t.asset,e,t.gift.count),e).reply===!1?h(Pe,{tone:"warn",children:"The node says that you do not have this, so the call would fail."}):null}var _8=(()=>{let t=[];for(let e=1;e<=40;e++){let r=(16*e+128)*e+64;if(e>=2){let o=Math.floor(e/7)+2;r-=(25*o-10)*o-55,e>=7&&(r-=36)}t.push(r>>>3)}return t})(),S8=["low","medium","quartile","high"],v8={low:[7,10,15,20,26,18,20,24,30,18,20,24,26,30,22,24,28,30,28,28,28,28,30,30,26,28,30,30,30,30,30,30,30,30,30,30,30,30,30,30],medium:[10,16,26,18,24,16,18,22,22,26,30,22,22,24,24,28,28,26,26,26,26,28,28,28,28,28,28,28,28,28,28,28,28,28,28,28,28,28,28,28],quartile:[13,22,18,26,18,24,18,22,20,24,28,26,24,20,30,24,28,28,26,30,28,30,30,30,30,28,30,30,30,30,30,30,30,30,30,30,30,30,30,30],high:[17,28,22,16,22,28,26,26,24,28,24,28,22,24,24,30,28,28,26,28,30,24,30,30,30,30,30,30,30,30,30,30,30,30,30,30,30,30,30,30]},A8={low:[1,1,1,1,1,2,2,2,2,4,4,4,4,4,6,6,6,6,7,8,8,9,9,10,12,12,12,13,14,15,16,17,18,19,19,20,21,22,24,25],medium:[1,1,1,2,2,4,4,4,5,5,5,8,9,9,10,10,11,13,14,16,17,17,18,20,21,23,25,26,28,29,31,33,35,37,38,40,43,45,47,49],quartile:[1,1,2,2,4,4,6,6,8,8,8,10,12,16,12,17,16,18,21,20,23,23,25,27,29,34,34,35,38,40,43,45,48,51,53,56,59,62,65,68],high:[1,1,2,4,4,4,5,6,8,8,11,11,16,16,18,16,19,21,25,25,25,34,30,32,35,37,40,42,45,48,51,54,57,60,63,66,70,74,77,81]},T8={low:1,medium:0,quartile:3,high:2},cc="0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ $%*+-./:";function E8(t){if(t=f2(t),t===1)return[];let e=21+4*(t-1)-7,r=Math.ceil((e-6)/28),o=Math.floor((e-6)/r);o%2?o+=1:(e-6)%r*2>=r&&(o+=2);let n=[6];for(let s=1;s<r;s++)n.push(e-(r-s)*o);return n.push(e),n}function C8(t,e){let r=T8[t]<<3|e,o=r;for(let n=0;n<10;n++)o=o<<1^(o>>9)*1335;return(r<<10|o)^21522}function P8(t){let e=t;for(let r=0;r<12;r++)e=e<<1^(e>>11)*7973;return t<<12|e}var O8={numeric:1,alphanumeric:2,byte:4},Rl={numeric:[10,12,14],alphanumeric:[9,11,13],byte:[8,16,16]},l2=(()=>{let t=new Uint8Array(510),e=new Uint8Array(256);for(let r=0,o=1;r<255;r++)t[r]=t[r+255]=o,e[o]=r,o<<=1,o&256&&(o^=285);return{exp:t,log:e}})();function B8(t){let{exp:e,log:r}=l2,o=new Uint8Array(t);o[t-1]=1;for(let n=0,s=1;n<t;n++){for(let a=0;a<t;a++){let i=o[a];o[a]=(i?e[r[i]+r[s]]:0)^(a+1<t?o[a+1]:0)}s=e[r[s]+1]}return o}var r2=[];function R8(t){let e=r2[t];if(e!==void 0)return e;let r=B8(t),{exp:o,log:n}=l2,s=t+3>>>2,a=new Int32Array(256*s);for(let i=1;i<256;i++){let l=n[i];for(let f=0;f<t;f++){let c=r[f];c&&(a[i*s+(f>>>2)]|=o[n[c]+l]<<8*(f&3))}}return r2[t]={gen:r,mul32:a}}var M8=new Int32Array(8);function L8(t,e,r){let o=e.length,n=r.length>>>8,s=n-1,a=M8.fill(0,0,n);for(let l=0;l<t.length;l++){let f=a[0],c=(t[l]^f&255)*n;for(let u=0;u<s;u++){let p=a[u+1];a[u]=(f>>>8|p<<24)^r[c+u],f=p}a[s]=f>>>8^r[c+s]}let i=new Uint8Array(o);for(let l=0;l<o;l++)i[l]=a[l>>>2]>>>8*(l&3);return i}function dc(t,e){let r=_8[t-1],o=v8[e][t-1],n=A8[e][t-1],s=Math.floor(r/n)-o,a=n-r%n;return{words:o,numBlocks:n,shortBlocks:a,blockLen:s,capacity:(r-o*n)*8}}var Eo=t=>{throw new Error(t)};function f2(t){if(typeof t!="number")throw new TypeError(`"ver" expected number, got type=${typeof t}`);if(!Number.isSafeInteger(t))throw new RangeError(`"ver" expected safe integer, got ${t}`);if(t<1||t>40)throw new RangeError(`Invalid version=${t}. Expected number [1..40]`);return t}function U8(t){let e="numeric";for(let r=0;r<t.length;r++){let o=Ml[t.charCodeAt(r)];if(!(o>=0))return"byte";o>9&&(e="alphanumeric")}return e}var Ml=(()=>{let t=new Int8Array(128).fill(-1);for(let e=0;e<cc.length;e++)t[cc.charCodeAt(e)]=e;return t})();function I8(t,e,r,o,n){let s=dc(t,e),a=Rl[o][Math.floor((t+7)/17)],i=o==="byte"?n.length:r.length;i>=1<<a&&Eo("Capacity overflow");let l=new Uint8Array(s.capacity>>>3),f=0,c=0,u=0,p=(O,P)=>{for(f=f<<P|O,c+=P;c>=8;)l[u++]=f>>>(c-=8)&255};if(p(O8[o],4),p(i,a),o==="numeric")for(let O=0;O<i;O+=3){let P=Math.min(3,i-O);p(Number(r.slice(O,O+P)),[0,4,7,10][P])}else if(o==="alphanumeric"){for(let O=0;O+1<i;O+=2)p(Ml[r.charCodeAt(O)]*45+Ml[r.charCodeAt(O+1)],11);i&1&&p(Ml[r.charCodeAt(i-1)],6)}else for(let O=0;O<n.length;O++)p(n[O],8);let d=u*8+c;d>s.capacity&&Eo("Capacity overflow"),c&&(l[u]=f<<8-c&255),d+=Math.min(4,s.capacity-d),d&7&&(d+=8-(d&7));for(let O=d>>>3,P=0;O<l.length;O++,P^=1)l[O]=P?17:236;let{words:g,numBlocks:w,shortBlocks:y,blockLen:S}=s,b=R8(g),A=[],_=[];for(let O=0,P=0;O<w;O++){let W=S+(O<y?0:1);A.push(l.subarray(P,P+W)),_.push(L8(A[O],b.gen,b.mul32)),P+=W}let T=new Uint8Array(l.length+g*w),E=0;for(let O=0;O<=S;O++)for(let P of A)O<P.length&&(T[E++]=P[O]);for(let O=0;O<g;O++)for(let P of _)T[E++]=P[O];return T}function F8(t,e){let r=t%2,o=e%2,n=t%3,s=n*(e%3)%3,a=r&o,i=0;return r===o&&(i|=1),o===0&&(i|=2),n===0&&(i|=4),(t+e)%3===0&&(i|=8),(Math.floor(e/2)+Math.floor(t/3))%2===0&&(i|=16),a+s===0&&(i|=32),(a+s)%2===0&&(i|=64),((r^o)+s)%2===0&&(i|=128),i}var D8=(()=>{let t=new Uint8Array(72);for(let e=0;e<12;e++)for(let r=0;r<6;r++)t[e*6+r]=F8(r,e);return t})();function N8(t,e){return D8[e%12*6+t%6]}var o2=(()=>{let t=new Uint8Array(65536);for(let e=1;e<t.length;e++)t[e]=t[e>>>1]+(e&1);return t})(),ei=t=>o2[t&65535]+o2[t>>>16],H8=new Int32Array(32);function q8(t){let e=[1431655765,858993459,252645135,16711935,65535];for(let r=0;r<5;r++){let o=e[r],n=1<<r;for(let s=0;s<32;s+=n<<1)for(let a=0;a<n;a++){let i=t[s+a],l=t[s+a+n],f=(i>>>n^l)&o;t[s+a]=i^f<<n,t[s+a+n]=l^f}}}var Bs=t=>{let e=t+31>>>5;return{size:t,words:e,v:new Int32Array(e*t)}},j8=(t,e,r)=>t.v[r*t.words+(e>>>5)]>>>(e&31)&1,To=(t,e,r,o)=>{let n=r*t.words+(e>>>5),s=1<<(e&31);t.v[n]=o?t.v[n]|s:t.v[n]&~s};function u2(t,e){let{size:r,words:o,v:n}=t,s=H8;for(let a=0;a<r;a+=32)for(let i=0;i<o;i++){let l=Math.min(32,r-a);for(let f=0;f<l;f++)s[f]=n[(a+f)*o+i];s.fill(0,l),q8(s);for(let f=0,c=i*32;f<32&&c<r;f++,c++)e.v[c*e.words+(a>>>5)]=s[f]}}function n2(t){let{size:e,words:r,v:o}=t,n=e&31?~(-1<<(e&31)):-1,s=0;for(let a=0;a<r;a++){let i=a===r-1?n:-1,l=o[3*r+a],f=-1,c=o[a]^o[r+a],u=o[r+a]^o[2*r+a],p=o[2*r+a]^l;for(let d=0,g=4*r+a;d<=e-5;d++,g+=r){let w=o[g],y=l^w,S=~(c|u|p|y)&i;S&&(s+=ei(S)+2*ei(S&f)),f=c,c=u,u=p,p=y,l=w}}return s}function s2(t){let{size:e,words:r,v:o}=t,n=e&31?~(-1<<(e&31)):-1,s=0;for(let a=0;a<r;a++){let i=a===r-1?n:-1,l=a,f=o[l],c=o[l+=r],u=o[l+=r],p=o[l+=r],d=o[l+=r],g=o[l+=r],w=o[l+=r],y=o[l+=r],S=o[l+=r],b=o[l+=r];for(let A=0;A<=e-11;A++){let _=o[l+=r],T=i&f&~c&u&p&d&~g&w&~(y|S|b|_),E=i&~(f|c|u|p)&d&~g&w&y&S&~b&_;s+=ei(T)+ei(E),f=c,c=u,u=p,p=d,d=g,g=w,w=y,y=S,S=b,b=_}}return s}function $8(t,e,r=1/0){let{size:o,words:n,v:s}=t,a=n2(t)+n2(e);if(a>=r)return a;let i=~(-1<<o-32*(n-1)-1),l=0,f=0;for(let d=0;d<o;d++)for(let g=0;g<n;g++){let w=s[d*n+g];if(f+=ei(w),d===o-1)continue;let y=s[(d+1)*n+g],S=g+1<n?s[d*n+g+1]:0,b=g+1<n?s[(d+1)*n+g+1]:0,A=~(w^y),_=~(w^(w>>>1|S<<31)),T=~(y^(y>>>1|b<<31)),E=A&_&T;g===n-1&&(E&=i),l+=ei(E)}let c=o*o,u=Math.ceil(Math.max(0,Math.abs(f*100-c*50)-c*5)/(c*5)),p=a+3*l+10*u;return p>=r?p:p+40*(s2(t)+s2(e))}function W8(t,e,r,o){let n=t.size,s=C8(r,o);for(let a=0;a<15;a++){let i=s>>a&1;a<6?To(t,8,a,i):a<8?To(t,8,a+1,i):a===8?To(t,7,8,i):To(t,14-a,8,i),a<8?To(t,n-1-a,8,i):To(t,8,n-15+a,i)}if(To(t,8,n-8,1),e>=7){let a=P8(e);for(let i=0;i<18;i++){let l=a>>i&1,f=n-11+i%3,c=i/3|0;To(t,f,c,l),To(t,c,f,l)}}}var fc;function V8(t){let e=21+4*(t-1),r=Bs(e),o=new Uint8Array(e*e),n=(u,p,d)=>{To(r,u,p,d),o[p*e+u]=1};for(let[u,p]of[[0,0],[e-7,0],[0,e-7]])for(let d=-1;d<8;d++)for(let g=-1;g<8;g++){let w=u+g,y=p+d;if(w<0||y<0||w>=e||y>=e)continue;let S=g>=0&&g<7&&d>=0&&d<7&&(g===0||g===6||d===0||d===6||g>1&&g<5&&d>1&&d<5);n(w,y,S?1:0)}let s=E8(t);for(let u of s)for(let p of s)if(!o[u*e+p])for(let d=-2;d<=2;d++)for(let g=-2;g<=2;g++){let w=Math.max(Math.abs(g),Math.abs(d))!==1;n(p+g,u+d,w?1:0)}for(let u=0;u<e;u++)o[6*e+u]||n(u,6,u%2===0?1:0),o[u*e+6]||n(6,u,u%2===0?1:0);for(let u=0;u<9;u++)u!==6&&(n(8,u,0),n(u,8,0)),u<8&&(n(e-1-u,8,0),n(8,e-1-u,0));if(t>=7)for(let u=0;u<18;u++){let p=e-11+u%3,d=u/3|0;n(p,d,0),n(d,p,0)}let a=[];for(let u=0;u<8;u++)a.push(Bs(e));let i=new Uint16Array(e*e),l=0;for(let u=e-1,p=-1,d=e-1;u>0;u-=2,p=-p)for(u===6&&(u=5);;d+=p){for(let g=0;g<2;g++){let w=u-g;if(o[d*e+w])continue;let y=d*r.words+(w>>>5);i[l++]=y<<5|w&31;for(let S=0,b=N8(w,d);b;S++,b>>=1)b&1&&(a[S].v[y]|=1<<(w&31))}if(d+p<0||d+p>=e)break}let f=new Int32Array(l>>>1);for(let u=0;u+1<l;u+=2){let p=i[u],d=i[u+1];p>>>5===d>>>5&&(p&31)===(d&31)+1&&(f[u>>>1]=p>>>5<<6|(d&31)<<1|1)}let c=a.map(u=>{let p=Bs(e);return u2(u,p),p.v});return{ver:t,tpl:r.v,pos:i.slice(0,l),pair:f,planes:a.map(u=>u.v),planesT:c,work:[Bs(e),Bs(e),Bs(e),Bs(e)]}}function G8(t,e,r,o,n=!1){(fc===void 0||fc.ver!==t)&&(fc=V8(t));let{tpl:s,pos:a,pair:i,planes:l,planesT:f,work:c}=fc,[u,p,d,g]=c;u.v.set(s);let w=Math.min(8*r.length,a.length);for(let b=0;b<w;b+=2){let A=r[b>>>3]>>>6-(b&7)&3;if(A===0)continue;let _=i[b>>>1];if(_&1)u.v[_>>>6]|=A<<(_>>>1&31);else{if(A&2){let T=a[b];u.v[T>>>5]|=1<<(T&31)}if(A&1){let T=a[b+1];u.v[T>>>5]|=1<<(T&31)}}}let y=o;if(y===void 0){u2(u,p);let b=1/0;for(let A=0;A<8;A++){let _=l[A],T=f[A];for(let O=0;O<d.v.length;O++)d.v[O]=u.v[O]^_[O],g.v[O]=p.v[O]^T[O];let E=$8(d,g,b);E<b&&(b=E,y=A)}}let S=l[y];for(let b=0;b<u.v.length;b++)u.v[b]^=S[b];return n||W8(u,t,e,y),u}var Wm=(t,e)=>{if(typeof t!="number")throw new TypeError(`"${e}" expected number, got type=${typeof t}`);if(!Number.isSafeInteger(t))throw new RangeError(`"${e}" expected safe integer, got ${t}`);return t},a2=(t,e)=>{if(typeof t!="string")throw new TypeError(`"${e}" expected string, got type=${typeof t}`);return t};function z8(t){let e=0;for(let r=0;r<t.length;r++){let o=t.charCodeAt(r);if(o<128)e++;else if(o<2048)e+=2;else if(o<55296||o>57343)e+=3;else if(o<=56319&&r+1<t.length){let n=t.charCodeAt(r+1);n>=56320&&n<=57343?(e+=4,r++):e+=3}else e+=3}return e}function K8(t,e){let r=Rl.byte[Math.floor((t+7)/17)];return Math.min((1<<r)-1,Math.floor((dc(t,e).capacity-4-r)/8))}function X8(t){return t instanceof Uint8Array||ArrayBuffer.isView(t)&&t.constructor.name==="Uint8Array"&&"BYTES_PER_ELEMENT"in t&&t.BYTES_PER_ELEMENT===1}var Y8=(t,e,r)=>t.map[e]>=0&&t.map[r]>=0&&j8(t.m,t.map[e],t.map[r])===1,c2=[10,27],d2=String.fromCharCode(c2[0]);function Z8(t){let{m:e,W:r,map:o}=t,n=new Array(r),{words:s,v:a}=e;for(let i=0;i<r;i++){let l=o[i],f=new Array(r);if(l<0)for(let c=0;c<r;c++)f[c]=!1;else{let c=l*s;for(let u=0;u<r;u++){let p=o[u];f[u]=p>=0&&(a[c+(p>>>5)]>>>(p&31)&1)===1}}n[i]=f}return n}var Bl=["\u2588","\u2580","\u2584"," "],J8=(()=>{let t=[];for(let e=0;e<256;e++)t.push(Bl[e>>6]+Bl[e>>4&3]+Bl[e>>2&3]+Bl[e&3]);return t})();function Q8(t){let{m:e,W:r,map:o}=t,{words:n,v:s}=e,a="";for(let i=0;i<r;i+=2){let l=o[i],f=i+1<r?o[i+1]:-2,c=l*n,u=f*n,p=0,d=0;for(let g=0;g<r;g++){let w=o[g],y=f===-2?1:0;w>=0&&(l>=0&&s[c+(w>>>5)]>>>(w&31)&1&&(y|=2),f>=0&&s[u+(w>>>5)]>>>(w&31)&1&&(y|=1)),p=p<<2|y,++d===4&&(a+=J8[p],p=0,d=0)}for(let g=0;g<d;g++)a+=Bl[p>>2*(d-1-g)&3];a+=d2}return a}function e3(t){let e=t.W,r=String.fromCharCode(c2[1]),o=r+"[0m",n="";for(let s=0;s<e;s++){for(let a=0;a<e;a++)n+=Y8(t,a,s)?`${r}[40m  ${o}`:`${r}[1;47m  ${o}`;n+=d2}return n}var Qa=t=>t<10?1:t<100?2:t<1e3?3:t<1e4?4:String(t).length,Vm=t=>t<0?1+Qa(-t):Qa(t),uc;function t3(t,e){let{m:r,W:o,map:n}=t,{words:s,v:a}=r;(uc===void 0||uc.W!==o)&&(uc={W:o,cmds:new Array(4*o)});let i=uc.cmds,l=`<svg viewBox="0 0 ${o} ${o}" xmlns="http://www.w3.org/2000/svg">`,f="",c=0,u=0,p=!1;for(let d=0;d<o;d++){let g=n[d];if(g<0)continue;let w=g*s;for(let y=0;y<o;y++){let S=n[y];if(S<0||!(a[w+(S>>>5)]>>>(S&31)&1))continue;if(!e){l+=`<rect x="${y}" y="${d}" width="1" height="1" />`;continue}let b=y-c,A=d-u,_;if(p&&y>=10&&A<=1&&Vm(b)+1<=Qa(y)+Qa(d)){let T=(2*A+1)*o+b;_=i[T],_===void 0&&(_=i[T]=`m${b} ${A}h1v1h-1Z`)}else{let T;p?T=Vm(b)+Vm(A)<=Qa(y)+Qa(d)?`m${b} ${A}`:`M${y} ${d}`:T=`M${y} ${d}`,_=`${T}h1v1${y<10?`H${y}`:"h-1"}Z`}f+=_,c=y,u=d,p=!0}}return e&&(l+=`<path d="${f}"/>`),l+"</svg>"}function i2(t){let e=t.W,r=e*e,o=126,n=Math.floor(r/o),s=r%o,a=new Uint8Array(408+n*(o+2)+2+s+4),i=0,l=y=>{a[i++]=y&255,a[i++]=y>>>8};for(let y of[71,73,70,56,55,97])a[i++]=y;l(e),l(e),a[i++]=246,i+=2,a[i++]=255,a[i++]=255,a[i++]=255,i+=381,a[i++]=44,i+=4,l(e),l(e),a[i++]=0,a[i++]=7;let{m:f,map:c}=t,{words:u,v:p}=f,d=new Uint8Array(e),g=a.length-4-r,w=-2;for(let y=0,S=g;y<e;y++,S+=e){let b=c[y];if(b!==w&&(w=b,d.fill(0),b>=0)){let A=b*u;for(let _=0;_<e;_++){let T=c[_];T>=0&&(d[_]=p[A+(T>>>5)]>>>(T&31)&1)}}a.set(d,S)}for(let y=0,S=g;y<r;y+=o,S+=o){let b=r-y<o?r-y:o;a[i++]=b+1,a[i++]=128,a.copyWithin(i,S,S+b),i+=b}return s===0&&(a[i++]=1,a[i++]=128),a[i++]=1,a[i++]=129,a[i++]=0,a[i++]=59,a}function r3(t){let e=t,r;if(typeof e.toBase64=="function")r=e.toBase64();else{let o="";for(let n=0;n<e.length;n+=8192)o+=String.fromCharCode(...e.subarray(n,n+8192));r=btoa(o)}return"data:image/gif;base64,"+r}function o3(t,e="raw",r={}){if(a2(t,"text"),a2(e,"output"),typeof r!="object"||r===null||Array.isArray(r))throw new TypeError(`"opts" expected object, got type=${typeof r}`);let o=r.version;o!==void 0&&(o=f2(o));let n=r.ecc!==void 0?r.ecc:"medium";S8.includes(n)||Eo(`invalid ecc=${n}`);let s=r.encoding!==void 0?r.encoding:U8(t);if(Rl[s]||Eo(`invalid encoding=${s}`),s!=="byte"){let b=s==="numeric"?10:cc.length;for(let A=0;A<t.length;A++){let _=Ml[t.charCodeAt(A)];if(!(_>=0&&_<b)){let T=String.fromCodePoint(t.codePointAt(A));Eo(`Unknown letter: "${T}". Allowed: ${cc.slice(0,b)}`)}}}r.mask!==void 0&&(Wm(r.mask,"opts.mask")<0||r.mask>7)&&Eo(`invalid mask=${r.mask}`);let a=r.textEncoder;if(s==="byte"&&a===void 0){let b=K8(o===void 0?40:o,n);(t.length>b||z8(t)>b)&&Eo("Capacity overflow")}let i=s==="byte"?(a!==void 0?a:b=>new TextEncoder().encode(b))(t):void 0;if(i!==void 0&&!X8(i))throw new TypeError(`"opts.textEncoder" expected Uint8Array, got type=${typeof i}`);let l=s==="byte"?i.length:t.length,f=s==="numeric"?Math.floor(l/3)*10+[0,4,7][l%3]:s==="alphanumeric"?Math.floor(l/2)*11+l%2*6:l*8;if(o===void 0){for(o=1;o<=40;o++){let b=Rl[s][Math.floor((o+7)/17)];if(l<1<<b&&4+b+f<=dc(o,n).capacity)break}o>40&&Eo("Capacity overflow")}else{let b=Rl[s][Math.floor((o+7)/17)];(l>=1<<b||4+b+f>dc(o,n).capacity)&&Eo("Capacity overflow")}let c=I8(o,n,t,s,i),u=G8(o,n,c,r.mask),p=r.border===void 0?2:Wm(r.border,"opts.border");if(p<=0)throw new RangeError(`invalid border=${p}`);let d=r.scale===void 0?1:Wm(r.scale,"opts.scale");if(d<=0||d>1024)throw new RangeError(`invalid scale factor: ${d}`);let g=(u.size+2*p)*d,w=e==="ascii"||e==="gif"||e==="data-url"?4096:1024;if(g>w)throw new RangeError(`invalid opts: output is ${g}x${g} (max ${w}), reduce border/scale`);let y=new Int32Array(g);for(let b=0;b<g;b++){let A=Math.floor(b/d)-p;y[b]=A>=0&&A<u.size?A:-1}let S={m:u,W:g,map:y};return e==="raw"?Z8(S):e==="ascii"?Q8(S):e==="term"?e3(S):e==="svg"?t3(S,r.optimize===void 0?!0:r.optimize):e==="gif"?i2(S):e==="data-url"?r3(i2(S)):Eo(`Unknown output: ${e}`)}var p2=o3;var s7=Yn(void 0);var m2=200,n3=24;var h2=({kind:t,text:e,picture:r})=>r?m2/4:t==="address"?16:e.length;function s3(t){let e=[],r=m2;for(let o of t){let{kind:n,text:s,picture:a}=o;if(r<=0)return{shown:e,isCut:!0};if(s.length>r&&!a&&n!=="number"&&n!=="address")return{shown:[...e,{kind:n,text:s.slice(0,r).replace(/\p{Cs}$/u,"")}],isCut:!0};e.push(o),r-=h2(o)}return{shown:e,isCut:!1}}function a3(t){let e=[[]];for(let r of t)e.at(-1).push(r),r.kind==="sign"&&r.text===", "&&e.push([]);return e}function i3({of:t}){let e=`${t.format}, ${t.width}\xA0\xD7\xA0${t.height}, ${Lu(t.bytes.length)}`;return h("span",{class:"picture",children:[h("img",{src:Kr(()=>Xu(t),[t.bytes]),alt:"A picture"}),h("small",{children:e})]})}function g2({of:t}){let e=Or(Bn)?.address_prefix??"",[r,o]=Le(!1),n=t.type==="string"&&t.plain.trim()!==""?t.plain:void 0,{shown:s,isCut:a}=s3(n?[{kind:"text",text:n}]:So(t,e)),i=s.reduce((c,u)=>c+h2(u),0)>n3,l=s.some(({picture:c})=>c),f=({kind:c,text:u,picture:p})=>p?h(i3,{of:p}):c==="address"?h(Rn,{of:u}):h("bdi",{"data-kind":c,children:Ke(u)});return h("span",{class:n?"foreign":"value","data-long":i||void 0,children:[(a||l)&&r?h("bdi",{children:Ke(n??Zu(t,e))}):a3(s).map(c=>h("span",{class:"phrase",children:c.map(f)})),(a||l)&&h("button",{type:"button",class:"inline",onClick:()=>o(!r),children:r?"show less":a?"\u2026 show all":"show bytes"})]})}function l3({description:t},e){let r=kl(t,e.method);return Es(r&&{tuple:r.arguments.map(({type:o})=>o)},e.arguments)}function x2({of:t,to:e,description:r}){let o=h(ar,{text:zw(r,t.method)});return h("span",{class:"call",children:[h("code",{children:e?h("a",{href:e,children:o}):o}),h(g2,{of:l3({description:r},t)})]})}function Gm(t){if(!/^ff([0-9a-f]{2}){4,}$/.test(t))return;let e=Re(t);return{method:new DataView(e.buffer).getUint32(1,!0),arguments:e.subarray(5)}}var y2={name:"",text:"",state:[],methods:[]};function b2(t){let e=[...new Set(t)].sort(),r=async n=>JSON.parse((await gl("smt_getObject",{object:n})).description),{reply:o}=It(()=>Promise.all(e.map(n=>r(n).catch(()=>y2))),e.join());return n=>o?.[e.indexOf(n)]??y2}function f3(t,e,r){let o=r?.prices&&jr(e)?i1(Uu(t),r.address_prefix):void 0;if(!(!o||Nw(r,e)!==e))return h(_e,{children:[o.goods," for ",o.holder?h(Rn,{of:o.holder}):"the payer"]})}function w2({hex:t,payee:e,description:r}){let[o,n]=[Gm(t),Or(Bn)];return!r||!o?f3(t,e,n)??h(ar,{text:Uu(t)}):n?h(x2,{of:o,description:r}):h("i",{class:"quiet",children:"a call"})}function k2(t){if(!(t.payer!==t.payee||t.amount!=="0"))return t.memo===""?"Cancellation":"Revocation"}function u3({id:t,direction:e,counterparty:r,collected:o,returned:n,adjusted:s,epoch:a=""},i){return o?h(_e,{children:["fees and gas of epoch ",h(qa,{of:a})]}):s?"adjusted by a restart":n?"returned":jr(e==="out"?i:r)?"by an object":h(yt,{of:t,to:"payment"})}var _2=({direction:t,counterparty:e},r)=>t==="out"?e:r;function c3({id:t,stage:e},r){return r.some(n=>n.refusal&&Iu(t)===t&&n.id===tm(t))?h(Go,{tone:"bad",children:"refused"}):h(Go,{children:Ke(e)})}function d3({memo:t,refusal:e},r,o){return e?h("span",{class:"trouble",children:h(ar,{text:e.text?`${e.kind}: ${e.text}`:e.kind})}):t?h(w2,{hex:t,payee:r,description:o}):null}var p3=(t,e,r)=>[{name:"Payment",cell:o=>u3(o,t)},{name:"Date",cell:({time:o})=>h(Hu,{us:Date.parse(o)*1e3})},{name:"From or to",cell:({counterparty:o})=>h(Rn,{of:o})},{name:"Amount",align:"right",cell:({direction:o,amount:n,fee:s})=>h(_e,{children:[h("b",{children:h(Ut,{of:n,sign:n==="0"?void 0:o==="out"?"\u2212":"+"})}),s&&h("small",{class:"quiet",children:[" ","and a fee of ",h(Ut,{of:s})]})]})},{name:"Stage",cell:o=>c3(o,e)},{name:"Memo or call",wide:!0,cell:o=>{let n=_2(o,t),s=k2({...o,payer:t,payee:o.counterparty});return s?h(Go,{children:s.toLowerCase()}):d3(o,n,r(n))}}];function S2({address:t}){let{cursor:e,back:r,towards:o}=pl(t),{reply:n,error:s}=vs("smt_getAccountHistory",{address:t,limit:20,before:e},e?void 0:2e3),a=n?.first_epoch?void 0:n?.next,i=(n?.entries??[]).filter(({memo:f})=>Gm(f)).map(f=>_2(f,t)).filter(jr),l=b2(i);return h(lt,{title:"Payments",note:`Newest first.${Or(Ha)?" Open a payment to verify it.":""}`,actions:h(Ss,{}),flush:!0,children:[n?h(Du,{label:"Payments",columns:p3(t,n.entries,f=>jr(f)?l(f):void 0),rows:n.entries,keyOf:({id:f,direction:c,collected:u,epoch:p})=>`${f} ${c} ${u&&p}`,empty:"None yet. A payment appears here a second or two after it is final."}):h(sr,{of:s,what:"Payments"}),h(dl,{back:r,next:o(a),children:n?.first_epoch==="1"?"Payments from before the network's restart are only in its old archive.":n?.first_epoch&&h(_e,{children:["This node keeps payments from epoch ",h(qa,{of:n.first_epoch})," on."]})})]})}var T2=3e3,v2=12,A2=120;function E2({asset:t,ask:e,number:r}){let{network:o}=it(),{decimals:n}=t,s=n===void 0?void 0:{name:"tokens",decimals:n};return h("details",{children:[h("summary",{children:"Send"}),h(Sr,{submit:({to:l="",amount:f=""})=>{let c=r??Na(f,s),u=[ue(l.trim(),o.address_prefix),c];e({network:o.hash,payee:t.address,method:za,arguments:Fo(u)})},children:[h(ir,{label:"To",name:"to"}),r===void 0&&h(ir,{label:s?"Amount":"Amount, in the token's smallest units",name:"amount",inputMode:"decimal"}),h("button",{children:"Continue"})]})]})}function m3({asset:t,ask:e}){let{address:r}=it(),{reply:o,error:n}=It(async()=>Sm(t,r),r,T2);return o===void 0?h(sr,{of:n,what:"Your tokens"}):h(_e,{children:[h("b",{class:"figure",children:Ju(t,o)}),o>0n&&h(E2,{asset:t,ask:e})]})}function h3({asset:t,number:e}){let{reply:r,error:o}=It(async()=>n1(t,e),String(e));if(!r)return h(sr,{of:o,what:"Its content"});let[n,s]=[Ku(r),new TextDecoder().decode(r)];if(n)return h("img",{src:Xu(n),alt:`Inscription ${e}`});let a=s.includes("\uFFFD")?`0x${le(r)}`:JSON.stringify(s);return h(Xa,{text:a.slice(0,A2)+(a.length>A2?"\u2026":"")})}function g3({asset:t,ask:e}){let{address:r}=it(),{cursor:o=null,back:n,towards:s}=pl(r),a={after:o,until:null,limit:v2},i=async()=>o1(t,r,a),{reply:l,error:f}=It(i,`${r} ${o}`,T2);return l?h(_e,{children:[l.items.length===0&&h("p",{children:"You hold none of its inscriptions."}),l.items.slice(0,v2).map(c=>h("div",{class:"inscription",children:[h("b",{children:["Inscription ",String(c)]}),h(h3,{asset:t,number:c}),h(E2,{asset:t,ask:e,number:c})]},String(c))),h(dl,{back:n,next:s(l.next??void 0)})]}):h(sr,{of:f,what:"Your inscriptions"})}function x3({address:t,ask:e}){let{network:r}=it(),{reply:o,error:n}=It(()=>Al(r,t),t),s=o?.kind==="token"?m3:g3;return h("div",{class:"holding stack",children:[o?h(Cs,{of:o}):h(yt,{of:t,full:!0}),o?h(s,{asset:o,ask:e}):h(sr,{of:n,what:"This asset"}),h("button",{class:"small",onClick:()=>Ka(t,!1),children:"Take off the list"})]})}function C2({ask:t}){let{network:e}=it(),[r,o]=Le(0),n=async s=>{let a=s.asset.trim().toLowerCase();ue(a,e.address_prefix),Ka((await Al(e,a)).address,!0),o(r+1)};return h(lt,{id:"assets",title:"Tokens and inscriptions",actions:h(Ss,{}),children:[to(Ko).map(s=>h(x3,{address:s,ask:t},s)),h("p",{class:"quiet",children:"The wallet shows only the assets that you add. Your recovery phrase restores what you hold, but not this list, so keep the addresses."}),h(Sr,{submit:n,children:[h(ir,{label:"Address of a token or a collection",name:"asset"}),h("button",{children:"Add"})]},r)]})}var P2=[5,19],zm=({phrase:t})=>h("ol",{class:"words",translate:!1,children:t.split(" ").map(e=>h("li",{children:e}))});function O2(){let t={type:"password",autocomplete:"new-password"};return h(_e,{children:[h("p",{class:"quiet",children:"A passphrase encrypts the wallet in this browser. You enter it for each payment."}),h(ir,{label:"New passphrase",name:"passphrase",...t}),h(ir,{label:"The same again",name:"again",...t}),h("button",{class:"primary",children:"Open the wallet"})]})}function B2(t,{passphrase:e="",again:r}){if(e.length<Dm)throw new Error(`The passphrase needs at least ${Dm} characters.`);if(e!==r)throw new Error("The two passphrases differ.");return Y1(t,e)}function y3(){let[t]=Le(z1),[e,r]=Le(!1);return e?h(lt,{title:"Finish your wallet",children:h(Sr,{submit:n=>{for(let s of P2)if(n[`word${s}`].trim().toLowerCase()!==t.split(" ")[s-1])throw new Error(`That is not word ${s}. Look at the words again.`);return B2(t,n)},children:[P2.map(n=>h(ir,{label:`Word ${n} of your phrase`,name:`word${n}`})),h(O2,{}),h("button",{type:"button",onClick:()=>r(!1),children:"Show the words again"})]})}):h(lt,{title:"Write down your recovery phrase",children:[h("p",{children:"Only these words bring your wallet back if this browser loses its data. Anybody who knows them can spend your money, so never enter them on another site."}),h(zm,{phrase:t}),h("button",{class:"primary",onClick:()=>r(!0),children:"I have written them down"})]})}var b3=()=>h(lt,{title:"Recover your wallet",children:h(Sr,{submit:t=>B2(K1(t.phrase),t),children:[h(_s,{label:"Recovery phrase",children:h("textarea",{name:"phrase",rows:4,required:!0,autocomplete:"off",autocapitalize:"off",spellcheck:!1})}),h(O2,{})]})});function R2({hasRequest:t}){let[e,r]=Le();return h(Vt,{title:"Wallet",subtitle:t&&"You need a wallet before you see the request.",children:[e==="create"&&h(y3,{}),e==="recover"&&h(b3,{}),e?h("button",{onClick:()=>r(void 0),children:"Back"}):h(lt,{children:[h("p",{children:"A wallet holds your money, tokens and inscriptions. No site can spend them unless you approve."}),h("button",{class:"primary",onClick:()=>r("create"),children:"Make a new wallet"}),h("button",{onClick:()=>r("recover"),children:"Enter a recovery phrase"})]}),h(Pe,{tone:"warn",children:["Whoever hosts ",h("b",{children:location.host})," could change this page and steal your key. Keep here only what you would trust them with."]})]})}function w3(){let{address:t}=it(),e=Gu(t);return h(lt,{title:"Balance",children:[h(Ww,{of:e}),Va(e.unverified)&&h(wl,{of:e.unverified,what:"The signed state"}),e.live?h("div",{class:"figure",children:h($w,{of:e})}):h(sr,{of:e.error,what:"Your balance"}),h("div",{id:"address",children:h(yt,{of:t,full:!0})}),h(ec,{})]})}function Km({ask:t,given:e}){let{network:r}=it(),[o,n]=Le(!1),s=({to:i="",amount:l="",memo:f})=>{if(o)return void(location.hash=Hr(bs(i)));let c=i.trim();ue(c,r.address_prefix);let u={payee:c,amount:Na(l,r.currency),memo:f};t(bs(Hr({...e,...u,network:r.hash})))},a=i=>n(/smt:/.test(i.target.value));return h(lt,{id:"send",title:"Send",children:h(Sr,{submit:s,children:[h(ir,{label:"Address, or a request",name:"to",defaultValue:e?.payee,onInput:a}),!o&&h(_e,{children:[h(ir,{label:`Amount in ${r.currency?.name??"base units"}`,name:"amount",inputMode:"decimal"}),h(ir,{label:"Memo, which everybody can read",name:"memo",required:!1,defaultValue:e?.memo})]}),h("button",{class:"primary",children:"Continue"})]})})}function k3(){let{network:t,address:e}=it(),[r,o]=Le(),n=Hr({network:t.hash,payee:e,amount:r}),s=`${location.origin}${location.pathname}#${n}`,a=({amount:i})=>o(i?Na(i,t.currency):void 0);return h(lt,{id:"receive",title:"Receive",children:[h("img",{class:"code",src:p2(s,"data-url",{scale:4,border:4}),alt:"A QR code of the link"}),h("p",{children:["A link to pay you ",r?On(r,t.currency):"any amount"," ",h(ul,{text:s,what:"the link"})]}),h(Sr,{submit:a,children:[h(ir,{label:"Amount to ask for",name:"amount",inputMode:"decimal",required:!1}),h("button",{children:"Update the code"})]})]})}function _3(){let{vault:t}=it(),[e,r]=Le();return h(lt,{id:"backup",title:"Recovery phrase",note:"It also opens this wallet on the command line.",children:[e?h(_e,{children:[h(zm,{phrase:e}),h("button",{onClick:()=>r(void 0),children:"Hide the words"})]}):h(Sr,{submit:async({passphrase:n})=>r(await lc(t,n)),children:[h(Qu,{}),h("button",{children:"Show the words"})]}),h("button",{class:"danger",onClick:()=>confirm("Delete the wallet from this browser? Only its recovery phrase brings it back.")&&Z1(t),children:"Delete the wallet from this browser"})]})}var S3=["Assets","Send","Receive","History","Backup"];function M2({ask:t}){let{address:e}=it(),[r,o]=Le("Assets");return h(Vt,{title:"Wallet",children:[h(w3,{}),h("nav",{class:"tabs","aria-label":"Sections",children:S3.map(n=>h("button",{"aria-current":n===r?"page":void 0,onClick:()=>o(n),children:n}))}),r==="Assets"&&h(C2,{ask:t}),r==="Send"&&h(Km,{ask:t}),r==="Receive"&&h(k3,{}),r==="History"&&h(S2,{address:e}),r==="Backup"&&h(_3,{})]})}function L2(t){return new Promise(e=>{let r=({source:o,origin:n,data:s})=>{if(o!==t)return;removeEventListener("message",r),window.opener=null;let a=!1,i=l=>{!a&&Xm(n)&&t.postMessage(l,n),a=!0};e({origin:n,message:Object(s),reply:i})};addEventListener("message",r),t.postMessage("ready","*")})}var Xm=t=>/^https?:\/\//.test(t);var pc=new Gt(void 0),v3=0,mc=(t,e)=>pc.set({number:v3++,sender:t,message:e});function A3(){history.replaceState(null,"",location.pathname),pc.set(void 0)}var F2=t=>({kind:t,reply(){},leave:A3}),T3=t=>mc(F2("user"),{request:Hr(t)});function U2(){location.hash.startsWith("#smt:")&&mc(F2("link"),{request:location.hash})}async function E3(t,{sender:e,message:r}){if(e.origin&&!Xm(e.origin))throw new M("bad_request","the page that asks has no origin");let o=typeof r.connect=="string"?void 0:bs(typeof r.request=="string"?r.request:"");if(e.kind==="site"&&(o?.network??r.connect)!==t.hash)throw new M("wrong_network","the request is for another network");return o?f1(t,o):"connect"}function D2({network:t,children:e}){let r=to(Ja);if(!r)return h(R2,{hasRequest:pc.value!==void 0});let o=ba(Re(r.publicKey),t.address_prefix);return h(xm.Provider,{value:{network:t,vault:r,address:o},children:e},o)}function Rs({children:t,leave:e}){return h(Vt,{title:"Wallet",children:[h(Pe,{tone:"bad",children:t}),e&&h("button",{onClick:e,children:"Close"})]})}var Ym=({what:t})=>h(Vt,{title:"Wallet",subtitle:`${t} \u2026`,children:h(Fu,{})});function C3(t){let e=xl(t);throw new M(ca(e)?"unproven":e.kind,e.message)}function P3({network:t,of:e}){let{sender:r}=e,{reply:o,error:n}=It(()=>E3(t,e).catch(C3),"");return wt(()=>{n&&r.reply({error:{kind:n.kind,message:n.message,signed:!1}})},[n]),n?h(Rs,{leave:r.leave,children:["Nothing was signed: ",Ke(n.message),"."]}):o===void 0?h(Ym,{what:"Checking the request"}):h(D2,{network:t,children:o==="connect"?h(Q1,{sender:r}):o.request.payee?o.call||o.request.amount?h(t2,{sender:r,plan:o}):h(Vt,{title:"Choose the amount",children:[h(Km,{given:o.request,ask:s=>mc(r,{request:Hr(s)})}),h("button",{onClick:r.leave,children:"Close"})]}):h(e2,{sender:r,plan:o})})}function O3({isForSite:t}){let{reply:e,error:r}=gm(),o=to(pc);return!e&&r?h(Rs,{children:["The network is out of reach: ",Ke(r.message),"."]}):e?h(Bn.Provider,{value:e,children:h(Ha.Provider,{value:!1,children:[o?h(P3,{network:e,of:o},o.number):t?h(Ym,{what:"Waiting for the site"}):h(D2,{network:e,children:h(M2,{ask:T3})}),h("footer",{children:[e.kind!=="value"&&h(Go,{tone:"warn",children:"Play money"})," Network"," ",h(yt,{of:e.hash})]})]})}):h(Ym,{what:"Connecting to the network"})}function I2(){try{localStorage.length,G1(),qu(),Ko.set(yl());return}catch(t){return t instanceof M?`This wallet cannot start, because ${t.message}. Keep this site's data.`:"This wallet needs to store data, which this browser does not allow."}}function B3(){if(top!==self)return h(Rs,{children:"This wallet does not run inside another page."});if(!isSecureContext)return h(Rs,{children:"This wallet runs only at an https:// address."});if(!ja("smt-genesis"))return h(Rs,{children:"This copy of the wallet names no network."});let t=I2();if(t)return h(Rs,{children:t});addEventListener("storage",()=>I2()&&location.reload());let e=location.hash==="#site";return e&&!window.opener?h(Rs,{leave:()=>close(),children:"This window has lost its site. Close it, and try again there."}):(e?L2(window.opener).then(({origin:r,message:o,reply:n})=>mc({kind:"site",origin:r,reply:n,leave:()=>close()},o)):(window.opener=null,U2(),addEventListener("hashchange",U2)),h(O3,{isForSite:e}))}Nh(h(vw,{children:B3()}),document.body);
/*! smt-node: MIT OR Apache-2.0. This file also contains the following packages. */
/*! @fontsource-variable/inter 5.3.2

Copyright 2016 The Inter Project Authors (https://github.com/rsms/inter) Inter-Italic[opsz,wght].ttf: Copyright 2016 The Inter Project Authors (https://github.com/rsms/inter)

This Font Software is licensed under the SIL Open Font License, Version 1.1.
This license is copied below, and is also available with a FAQ at:
http://scripts.sil.org/OFL


-----------------------------------------------------------
SIL OPEN FONT LICENSE Version 1.1 - 26 February 2007
-----------------------------------------------------------

PREAMBLE
The goals of the Open Font License (OFL) are to stimulate worldwide
development of collaborative font projects, to support the font creation
efforts of academic and linguistic communities, and to provide a free and
open framework in which fonts may be shared and improved in partnership
with others.

The OFL allows the licensed fonts to be used, studied, modified and
redistributed freely as long as they are not sold by themselves. The
fonts, including any derivative works, can be bundled, embedded,
redistributed and/or sold with any software provided that any reserved
names are not used by derivative works. The fonts and derivatives,
however, cannot be released under any other type of license. The
requirement for fonts to remain under this license does not apply
to any document created using the fonts or their derivatives.

DEFINITIONS
"Font Software" refers to the set of files released by the Copyright
Holder(s) under this license and clearly marked as such. This may
include source files, build scripts and documentation.

"Reserved Font Name" refers to any names specified as such after the
copyright statement(s).

"Original Version" refers to the collection of Font Software components as
distributed by the Copyright Holder(s).

"Modified Version" refers to any derivative made by adding to, deleting,
or substituting -- in part or in whole -- any of the components of the
Original Version, by changing formats or by porting the Font Software to a
new environment.

"Author" refers to any designer, engineer, programmer, technical
writer or other person who contributed to the Font Software.

PERMISSION & CONDITIONS
Permission is hereby granted, free of charge, to any person obtaining
a copy of the Font Software, to use, study, copy, merge, embed, modify,
redistribute, and sell modified and unmodified copies of the Font
Software, subject to the following conditions:

1) Neither the Font Software nor any of its individual components,
in Original or Modified Versions, may be sold by itself.

2) Original or Modified Versions of the Font Software may be bundled,
redistributed and/or sold with any software, provided that each copy
contains the above copyright notice and this license. These can be
included either as stand-alone text files, human-readable headers or
in the appropriate machine-readable metadata fields within text or
binary files as long as those fields can be easily viewed by the user.

3) No Modified Version of the Font Software may use the Reserved Font
Name(s) unless explicit written permission is granted by the corresponding
Copyright Holder. This restriction only applies to the primary font name as
presented to the users.

4) The name(s) of the Copyright Holder(s) or the Author(s) of the Font
Software shall not be used to promote, endorse or advertise any
Modified Version, except to acknowledge the contribution(s) of the
Copyright Holder(s) and the Author(s) or with their explicit written
permission.

5) The Font Software, modified or unmodified, in part or in whole,
must be distributed entirely under this license, and must not be
distributed under any other license. The requirement for fonts to
remain under this license does not apply to any document created
using the Font Software.

TERMINATION
This license becomes null and void if any of the above conditions are
not met.

DISCLAIMER
THE FONT SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND,
EXPRESS OR IMPLIED, INCLUDING BUT NOT LIMITED TO ANY WARRANTIES OF
MERCHANTABILITY, FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT
OF COPYRIGHT, PATENT, TRADEMARK, OR OTHER RIGHT. IN NO EVENT SHALL THE
COPYRIGHT HOLDER BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER LIABILITY,
INCLUDING ANY GENERAL, SPECIAL, INDIRECT, INCIDENTAL, OR CONSEQUENTIAL
DAMAGES, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING
FROM, OUT OF THE USE OR INABILITY TO USE THE FONT SOFTWARE OR FROM
OTHER DEALINGS IN THE FONT SOFTWARE.
*/
/*! @fontsource/jetbrains-mono 5.3.1

Copyright 2020 The JetBrains Mono Project Authors (https://github.com/JetBrains/JetBrainsMono) JetBrainsMono-Italic[wght].ttf: Copyright 2020 The JetBrains Mono Project Authors (https://github.com/JetBrains/JetBrainsMono)

This Font Software is licensed under the SIL Open Font License, Version 1.1.
This license is copied below, and is also available with a FAQ at:
http://scripts.sil.org/OFL


-----------------------------------------------------------
SIL OPEN FONT LICENSE Version 1.1 - 26 February 2007
-----------------------------------------------------------

PREAMBLE
The goals of the Open Font License (OFL) are to stimulate worldwide
development of collaborative font projects, to support the font creation
efforts of academic and linguistic communities, and to provide a free and
open framework in which fonts may be shared and improved in partnership
with others.

The OFL allows the licensed fonts to be used, studied, modified and
redistributed freely as long as they are not sold by themselves. The
fonts, including any derivative works, can be bundled, embedded,
redistributed and/or sold with any software provided that any reserved
names are not used by derivative works. The fonts and derivatives,
however, cannot be released under any other type of license. The
requirement for fonts to remain under this license does not apply
to any document created using the fonts or their derivatives.

DEFINITIONS
"Font Software" refers to the set of files released by the Copyright
Holder(s) under this license and clearly marked as such. This may
include source files, build scripts and documentation.

"Reserved Font Name" refers to any names specified as such after the
copyright statement(s).

"Original Version" refers to the collection of Font Software components as
distributed by the Copyright Holder(s).

"Modified Version" refers to any derivative made by adding to, deleting,
or substituting -- in part or in whole -- any of the components of the
Original Version, by changing formats or by porting the Font Software to a
new environment.

"Author" refers to any designer, engineer, programmer, technical
writer or other person who contributed to the Font Software.

PERMISSION & CONDITIONS
Permission is hereby granted, free of charge, to any person obtaining
a copy of the Font Software, to use, study, copy, merge, embed, modify,
redistribute, and sell modified and unmodified copies of the Font
Software, subject to the following conditions:

1) Neither the Font Software nor any of its individual components,
in Original or Modified Versions, may be sold by itself.

2) Original or Modified Versions of the Font Software may be bundled,
redistributed and/or sold with any software, provided that each copy
contains the above copyright notice and this license. These can be
included either as stand-alone text files, human-readable headers or
in the appropriate machine-readable metadata fields within text or
binary files as long as those fields can be easily viewed by the user.

3) No Modified Version of the Font Software may use the Reserved Font
Name(s) unless explicit written permission is granted by the corresponding
Copyright Holder. This restriction only applies to the primary font name as
presented to the users.

4) The name(s) of the Copyright Holder(s) or the Author(s) of the Font
Software shall not be used to promote, endorse or advertise any
Modified Version, except to acknowledge the contribution(s) of the
Copyright Holder(s) and the Author(s) or with their explicit written
permission.

5) The Font Software, modified or unmodified, in part or in whole,
must be distributed entirely under this license, and must not be
distributed under any other license. The requirement for fonts to
remain under this license does not apply to any document created
using the Font Software.

TERMINATION
This license becomes null and void if any of the above conditions are
not met.

DISCLAIMER
THE FONT SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND,
EXPRESS OR IMPLIED, INCLUDING BUT NOT LIMITED TO ANY WARRANTIES OF
MERCHANTABILITY, FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT
OF COPYRIGHT, PATENT, TRADEMARK, OR OTHER RIGHT. IN NO EVENT SHALL THE
COPYRIGHT HOLDER BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER LIABILITY,
INCLUDING ANY GENERAL, SPECIAL, INDIRECT, INCIDENTAL, OR CONSEQUENTIAL
DAMAGES, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING
FROM, OUT OF THE USE OR INABILITY TO USE THE FONT SOFTWARE OR FROM
OTHER DEALINGS IN THE FONT SOFTWARE.
*/
/*! @noble/curves 2.5.1

The MIT License (MIT)

Copyright (c) 2022 Paul Miller (https://paulmillr.com)

Permission is hereby granted, free of charge, to any person obtaining a copy
of this software and associated documentation files (the “Software”), to deal
in the Software without restriction, including without limitation the rights
to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
copies of the Software, and to permit persons to whom the Software is
furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in
all copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED “AS IS”, WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY,
FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE
AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER
LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM,
OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN
THE SOFTWARE.
*/
/*! @noble/hashes 2.5.1

The MIT License (MIT)

Copyright (c) 2022 Paul Miller (https://paulmillr.com)

Permission is hereby granted, free of charge, to any person obtaining a copy
of this software and associated documentation files (the “Software”), to deal
in the Software without restriction, including without limitation the rights
to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
copies of the Software, and to permit persons to whom the Software is
furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in
all copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED “AS IS”, WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY,
FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE
AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER
LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM,
OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN
THE SOFTWARE.
*/
/*! @scure/base 2.4.0

The MIT License (MIT)

Copyright (c) 2022 Paul Miller (https://paulmillr.com)

Permission is hereby granted, free of charge, to any person obtaining a copy
of this software and associated documentation files (the “Software”), to deal
in the Software without restriction, including without limitation the rights
to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
copies of the Software, and to permit persons to whom the Software is
furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in
all copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED “AS IS”, WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY,
FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE
AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER
LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM,
OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN
THE SOFTWARE.
*/
/*! @scure/bip39 2.4.0

The MIT License (MIT)

Copyright (c) 2022 Patricio Palladino, Paul Miller (paulmillr.com)

Permission is hereby granted, free of charge, to any person obtaining a copy
of this software and associated documentation files (the “Software”), to deal
in the Software without restriction, including without limitation the rights
to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
copies of the Software, and to permit persons to whom the Software is
furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in
all copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED “AS IS”, WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY,
FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE
AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER
LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM,
OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN
THE SOFTWARE.
*/
/*! @noble/hashes 2.4.0

The MIT License (MIT)

Copyright (c) 2022 Paul Miller (https://paulmillr.com)

Permission is hereby granted, free of charge, to any person obtaining a copy
of this software and associated documentation files (the “Software”), to deal
in the Software without restriction, including without limitation the rights
to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
copies of the Software, and to permit persons to whom the Software is
furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in
all copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED “AS IS”, WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY,
FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE
AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER
LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM,
OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN
THE SOFTWARE.
*/
/*! cborg 7.0.0

Copyright 2020 Rod Vagg

Licensed under the Apache License, Version 2.0 (the "License");
you may not use this file except in compliance with the License.
You may obtain a copy of the License at

  http://www.apache.org/licenses/LICENSE-2.0

Unless required by applicable law or agreed to in writing, software
distributed under the License is distributed on an "AS IS" BASIS,
WITHOUT WARRANTIES OR CONDITIONS OF ANY KIND, either express or implied.
See the License for the specific language governing permissions and
limitations under the License.
*/
/*! lucide 1.91.0

ISC License

Copyright (c) 2026 Lucide Icons and Contributors

Permission to use, copy, modify, and/or distribute this software for any
purpose with or without fee is hereby granted, provided that the above
copyright notice and this permission notice appear in all copies.

THE SOFTWARE IS PROVIDED "AS IS" AND THE AUTHOR DISCLAIMS ALL WARRANTIES
WITH REGARD TO THIS SOFTWARE INCLUDING ALL IMPLIED WARRANTIES OF
MERCHANTABILITY AND FITNESS. IN NO EVENT SHALL THE AUTHOR BE LIABLE FOR
ANY SPECIAL, DIRECT, INDIRECT, OR CONSEQUENTIAL DAMAGES OR ANY DAMAGES
WHATSOEVER RESULTING FROM LOSS OF USE, DATA OR PROFITS, WHETHER IN AN
ACTION OF CONTRACT, NEGLIGENCE OR OTHER TORTIOUS ACTION, ARISING OUT OF
OR IN CONNECTION WITH THE USE OR PERFORMANCE OF THIS SOFTWARE.

---

The following Lucide icons are derived from the Feather project:

airplay, alert-circle, alert-octagon, alert-triangle, aperture, arrow-down-circle, arrow-down-left, arrow-down-right, arrow-down, arrow-left-circle, arrow-left, arrow-right-circle, arrow-right, arrow-up-circle, arrow-up-left, arrow-up-right, arrow-up, at-sign, calendar, cast, check, chevron-down, chevron-left, chevron-right, chevron-up, chevrons-down, chevrons-left, chevrons-right, chevrons-up, circle, clipboard, clock, code, columns, command, compass, corner-down-left, corner-down-right, corner-left-down, corner-left-up, corner-right-down, corner-right-up, corner-up-left, corner-up-right, crosshair, database, divide-circle, divide-square, dollar-sign, download, external-link, feather, frown, hash, headphones, help-circle, info, italic, key, layout, life-buoy, link-2, link, loader, lock, log-in, log-out, maximize, meh, minimize, minimize-2, minus-circle, minus-square, minus, monitor, moon, more-horizontal, more-vertical, move, music, navigation-2, navigation, octagon, pause-circle, percent, plus-circle, plus-square, plus, power, radio, rss, search, server, share, shopping-bag, sidebar, smartphone, smile, square, table-2, tablet, target, terminal, trash-2, trash, triangle, tv, type, upload, x-circle, x-octagon, x-square, x, zoom-in, zoom-out

The MIT License (MIT) (for the icons listed above)

Copyright (c) 2013-present Cole Bemis

Permission is hereby granted, free of charge, to any person obtaining a copy
of this software and associated documentation files (the "Software"), to deal
in the Software without restriction, including without limitation the rights
to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
copies of the Software, and to permit persons to whom the Software is
furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in all
copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY,
FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE
AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER
LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM,
OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN THE
SOFTWARE.
*/
/*! preact 11.3.0

The MIT License (MIT)

Copyright (c) 2015-present Jason Miller

Permission is hereby granted, free of charge, to any person obtaining a copy
of this software and associated documentation files (the "Software"), to deal
in the Software without restriction, including without limitation the rights
to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
copies of the Software, and to permit persons to whom the Software is
furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in all
copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY,
FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE
AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER
LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM,
OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN THE
SOFTWARE.
*/
/*! qr 0.7.2

Apache License
                           Version 2.0, January 2004
                        http://www.apache.org/licenses/

   TERMS AND CONDITIONS FOR USE, REPRODUCTION, AND DISTRIBUTION

   1. Definitions.

      "License" shall mean the terms and conditions for use, reproduction,
      and distribution as defined by Sections 1 through 9 of this document.

      "Licensor" shall mean the copyright owner or entity authorized by
      the copyright owner that is granting the License.

      "Legal Entity" shall mean the union of the acting entity and all
      other entities that control, are controlled by, or are under common
      control with that entity. For the purposes of this definition,
      "control" means (i) the power, direct or indirect, to cause the
      direction or management of such entity, whether by contract or
      otherwise, or (ii) ownership of fifty percent (50%) or more of the
      outstanding shares, or (iii) beneficial ownership of such entity.

      "You" (or "Your") shall mean an individual or Legal Entity
      exercising permissions granted by this License.

      "Source" form shall mean the preferred form for making modifications,
      including but not limited to software source code, documentation
      source, and configuration files.

      "Object" form shall mean any form resulting from mechanical
      transformation or translation of a Source form, including but
      not limited to compiled object code, generated documentation,
      and conversions to other media types.

      "Work" shall mean the work of authorship, whether in Source or
      Object form, made available under the License, as indicated by a
      copyright notice that is included in or attached to the work
      (an example is provided in the Appendix below).

      "Derivative Works" shall mean any work, whether in Source or Object
      form, that is based on (or derived from) the Work and for which the
      editorial revisions, annotations, elaborations, or other modifications
      represent, as a whole, an original work of authorship. For the purposes
      of this License, Derivative Works shall not include works that remain
      separable from, or merely link (or bind by name) to the interfaces of,
      the Work and Derivative Works thereof.

      "Contribution" shall mean any work of authorship, including
      the original version of the Work and any modifications or additions
      to that Work or Derivative Works thereof, that is intentionally
      submitted to Licensor for inclusion in the Work by the copyright owner
      or by an individual or Legal Entity authorized to submit on behalf of
      the copyright owner. For the purposes of this definition, "submitted"
      means any form of electronic, verbal, or written communication sent
      to the Licensor or its representatives, including but not limited to
      communication on electronic mailing lists, source code control systems,
      and issue tracking systems that are managed by, or on behalf of, the
      Licensor for the purpose of discussing and improving the Work, but
      excluding communication that is conspicuously marked or otherwise
      designated in writing by the copyright owner as "Not a Contribution."

      "Contributor" shall mean Licensor and any individual or Legal Entity
      on behalf of whom a Contribution has been received by Licensor and
      subsequently incorporated within the Work.

   2. Grant of Copyright License. Subject to the terms and conditions of
      this License, each Contributor hereby grants to You a perpetual,
      worldwide, non-exclusive, no-charge, royalty-free, irrevocable
      copyright license to reproduce, prepare Derivative Works of,
      publicly display, publicly perform, sublicense, and distribute the
      Work and such Derivative Works in Source or Object form.

   3. Grant of Patent License. Subject to the terms and conditions of
      this License, each Contributor hereby grants to You a perpetual,
      worldwide, non-exclusive, no-charge, royalty-free, irrevocable
      (except as stated in this section) patent license to make, have made,
      use, offer to sell, sell, import, and otherwise transfer the Work,
      where such license applies only to those patent claims licensable
      by such Contributor that are necessarily infringed by their
      Contribution(s) alone or by combination of their Contribution(s)
      with the Work to which such Contribution(s) was submitted. If You
      institute patent litigation against any entity (including a
      cross-claim or counterclaim in a lawsuit) alleging that the Work
      or a Contribution incorporated within the Work constitutes direct
      or contributory patent infringement, then any patent licenses
      granted to You under this License for that Work shall terminate
      as of the date such litigation is filed.

   4. Redistribution. You may reproduce and distribute copies of the
      Work or Derivative Works thereof in any medium, with or without
      modifications, and in Source or Object form, provided that You
      meet the following conditions:

      (a) You must give any other recipients of the Work or
          Derivative Works a copy of this License; and

      (b) You must cause any modified files to carry prominent notices
          stating that You changed the files; and

      (c) You must retain, in the Source form of any Derivative Works
          that You distribute, all copyright, patent, trademark, and
          attribution notices from the Source form of the Work,
          excluding those notices that do not pertain to any part of
          the Derivative Works; and

      (d) If the Work includes a "NOTICE" text file as part of its
          distribution, then any Derivative Works that You distribute must
          include a readable copy of the attribution notices contained
          within such NOTICE file, excluding those notices that do not
          pertain to any part of the Derivative Works, in at least one
          of the following places: within a NOTICE text file distributed
          as part of the Derivative Works; within the Source form or
          documentation, if provided along with the Derivative Works; or,
          within a display generated by the Derivative Works, if and
          wherever such third-party notices normally appear. The contents
          of the NOTICE file are for informational purposes only and
          do not modify the License. You may add Your own attribution
          notices within Derivative Works that You distribute, alongside
          or as an addendum to the NOTICE text from the Work, provided
          that such additional attribution notices cannot be construed
          as modifying the License.

      You may add Your own copyright statement to Your modifications and
      may provide additional or different license terms and conditions
      for use, reproduction, or distribution of Your modifications, or
      for any such Derivative Works as a whole, provided Your use,
      reproduction, and distribution of the Work otherwise complies with
      the conditions stated in this License.

   5. Submission of Contributions. Unless You explicitly state otherwise,
      any Contribution intentionally submitted for inclusion in the Work
      by You to the Licensor shall be under the terms and conditions of
      this License, without any additional terms or conditions.
      Notwithstanding the above, nothing herein shall supersede or modify
      the terms of any separate license agreement you may have executed
      with Licensor regarding such Contributions.

   6. Trademarks. This License does not grant permission to use the trade
      names, trademarks, service marks, or product names of the Licensor,
      except as required for reasonable and customary use in describing the
      origin of the Work and reproducing the content of the NOTICE file.

   7. Disclaimer of Warranty. Unless required by applicable law or
      agreed to in writing, Licensor provides the Work (and each
      Contributor provides its Contributions) on an "AS IS" BASIS,
      WITHOUT WARRANTIES OR CONDITIONS OF ANY KIND, either express or
      implied, including, without limitation, any warranties or conditions
      of TITLE, NON-INFRINGEMENT, MERCHANTABILITY, or FITNESS FOR A
      PARTICULAR PURPOSE. You are solely responsible for determining the
      appropriateness of using or redistributing the Work and assume any
      risks associated with Your exercise of permissions under this License.

   8. Limitation of Liability. In no event and under no legal theory,
      whether in tort (including negligence), contract, or otherwise,
      unless required by applicable law (such as deliberate and grossly
      negligent acts) or agreed to in writing, shall any Contributor be
      liable to You for damages, including any direct, indirect, special,
      incidental, or consequential damages of any character arising as a
      result of this License or out of the use or inability to use the
      Work (including but not limited to damages for loss of goodwill,
      work stoppage, computer failure or malfunction, or any and all
      other commercial damages or losses), even if such Contributor
      has been advised of the possibility of such damages.

   9. Accepting Warranty or Additional Liability. While redistributing
      the Work or Derivative Works thereof, You may choose to offer,
      and charge a fee for, acceptance of support, warranty, indemnity,
      or other liability obligations and/or rights consistent with this
      License. However, in accepting such obligations, You may act only
      on Your own behalf and on Your sole responsibility, not on behalf
      of any other Contributor, and only if You agree to indemnify,
      defend, and hold each Contributor harmless for any liability
      incurred by, or claims asserted against, such Contributor by reason
      of your accepting any such warranty or additional liability.

   END OF TERMS AND CONDITIONS

   APPENDIX: How to apply the Apache License to your work.

      To apply the Apache License to your work, attach the following
      boilerplate notice, with the fields enclosed by brackets "[]"
      replaced with your own identifying information. (Don't include
      the brackets!)  The text should be enclosed in the appropriate
      comment syntax for the file format. We also recommend that a
      file or class name and description of purpose be included on the
      same "printed page" as the copyright notice for easier
      identification within third-party archives.

   Copyright [yyyy] [name of copyright owner]

   Licensed under the Apache License, Version 2.0 (the "License");
   you may not use this file except in compliance with the License.
   You may obtain a copy of the License at

       http://www.apache.org/licenses/LICENSE-2.0

   Unless required by applicable law or agreed to in writing, software
   distributed under the License is distributed on an "AS IS" BASIS,
   WITHOUT WARRANTIES OR CONDITIONS OF ANY KIND, either express or implied.
   See the License for the specific language governing permissions and
   limitations under the License.
*/
/*! uplot 1.6.32

The MIT License (MIT)

Copyright (c) 2022 Leon Sorokin

Permission is hereby granted, free of charge, to any person obtaining a copy
of this software and associated documentation files (the "Software"), to deal
in the Software without restriction, including without limitation the rights
to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
copies of the Software, and to permit persons to whom the Software is
furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in
all copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY,
FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE
AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER
LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM,
OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN
THE SOFTWARE.
*/
