var De,vh,i_,en,Dc,zl,Ah,Wl,Th,qc,Nc,Eh,ci=Symbol.for("pv"),Kl={},Xl=[],l_=/^m(i|n|o|s|text|space)$/,Ch=Array.isArray,jc=Xl.slice,zn=Object.assign;function Gn(t){t&&t.parentNode&&t.remove()}function Ph(t,e,r){var o,n,s,a={},i=arguments.length;for(s in e)s=="key"?o=e[s]:s=="ref"&&typeof t!="function"?n=e[s]:a[s]=e[s];return i>2&&(a.children=i>3?jc.call(arguments,2):r),ui(t,a,o,n,null)}function ui(t,e,r,o,n){var s={type:t,props:e,key:r,ref:o,__k:null,__:null,__b:0,__e:null,__c:null,constructor:ci,__v:n||++vh,__i:-1,__u:0};return!n&&De.vnode&&De.vnode(s),s}function ke(t){return t.children}function Vl(t,e){this.props=t,this.context=e,this.__g=0}function Kn(t,e){if(e!=null){for(var r;e<t.__k.length;e++)if((r=t.__k[e])&&r.__e)return r.__e;if(typeof t.type!="function"||t.props.__P)return null}return t.__&&Kn(t.__,t.__i+1)}function Hc(t){(8&t.__g||(t.__g|=8,en.push(t),zl++))&&Dc==De.debounceRendering||((Dc=De.debounceRendering)||queueMicrotask)(Oh)}function Oh(){try{for(var t,e,r,o,n,s,a,i=1;en.length;)if(De.__k&&De.__k(),en.length>i&&en.sort(Ah),t=en.shift(),i=en.length,t&&8&t.__g&&(n=t.__P)&&(o=(e=t.__v).__e,s=[],a=[],(r=zn({constructor:ci},e)).__v=e.__v+1,De.vnode&&De.vnode(r),$c(n,r,e,t.__n,n.namespaceURI,32&e.__u?[o]:null,s,o||Kn(e),32&e.__u,a),r.__v=e.__v,r.__.__k[r.__i]=r,Lh(s,r,a),e.__=e.__e=null,r.__e!=o))for(;(r=r.__)&&r.__c&&!r.props.__P;)r.__e=null,r.__k.some(function(l){return l&&(r.__e=l.__e)})}finally{(zl=en.length)&&(Dc||queueMicrotask)(Oh)}}function Bh(t,e,r,o,n,s,a,i,l,f,c){var u,p,d,g,w,y,S,b=o.__k||Xl;for(Ch(e)||(e=[e]),l=f_(r,e,b,l,y=e.length),u=0;u<y;u++)(d=r.__k[u])!=null&&(p=~d.__i&&b[d.__i]||Kl,d.__i=u,S=$c(t,d,p,n,s,a,i,l,f,c),g=d.__e,(p.ref!=d.ref||8&p.__u)&&(p.ref&&Wc(p.ref,null,d,p),d.ref&&c.push(d.ref,d.__c||g,d)),w=w||g,!(4&d.__u)||d.__v&&l&&l==p.__e&&typeof d.type=="function"?typeof d.type=="function"&&S!==void 0?l=S:g&&(l=g.nextSibling):l=Rh(d,l,t,!p.__v),p.__&&(p.__=p.__e=null),d.__u&=-21);return r.__e=w,l}function f_(t,e,r,o,n){var s,a,i,l,f,c,u,p,d,g=r.length,w=g,y=0,S=0,b=t.__k=Array(n);for(s=0;s<n;s++)(a=e[s])!=null&&typeof a!="boolean"&&typeof a!="function"?(typeof a!="object"||a.constructor===String?a=b[s]=ui(null,a):Ch(a)?a=b[s]=ui(ke,{children:a}):a.constructor===ci&&a.__b?a=b[s]=ui(a.type,a.props,a.key,a.ref,a.__v):b[s]=a,l=s+y,a.__=t,a.__b=t.__b+1,i=null,~(f=a.__i=u_(a,r,l,w))&&(w--,(i=r[f])&&(i.__u|=2)),i&&i.__v?(a.__u|=16,f==l-1?y--:f==l+1?y++:f!=l&&(f>l?y--:y++,S=1)):(~f||(n>g?y--:n<g&&y++),typeof a.type!="function"&&(a.__u|=4))):b[s]=null;if(S){for(c=[],u=[],s=0;s<n;s++)if((a=b[s])&&16&a.__u){for(y=0,p=c.length;y<p;)c[d=y+p>>1]<a.__i?y=d+1:p=d;c[y]=a.__i,u[s]=y+1}for(y=c.length;s--;)u[s]&&(u[s]==y?y--:b[s].__u|=4)}if(w)for(s=0;s<g;s++)!(i=r[s])||2&i.__u||(i.__e==o&&(o=Kn(i)),Vc(i,i));return o}function Rh(t,e,r,o){var n,s,a,i,l;if(typeof t.type=="function"){if(t.props.__P)return e;if(n=t.__k)for(s=0;s<n.length;s++)(a=n[s])&&(a.__=t,e=Rh(a,e,r,!1));return e}for(e&&!e.parentNode&&(e=Kn(t))&&!e.parentNode&&(e=null),i=t.__e,l=e;l&&l.nodeType==8;)l=l.nextSibling;for(i!=l&&(!o&&r.moveBefore&&i.parentNode?r.moveBefore(i,e):r.insertBefore(i,e||null)),e=i;(e=e&&e.nextSibling)&&e.nodeType==8&&!e.data.startsWith("$s"););return e}function u_(t,e,r,o){var n,s=t.key,a=t.type,i=e[r],l=i&&!(2&i.__u);if(i===null&&s==null||l&&s==i.key&&a==i.type)return r;if(o>(l?1:0)){for(n=r-1;n>=0;n--)if((i=e[n])&&!(2&i.__u)&&s==i.key&&a==i.type)return n;for(n=r+1;n<e.length;n++)if((i=e[n])&&!(2&i.__u)&&s==i.key&&a==i.type)return n}return-1}function Sh(t,e,r){r==null&&(r=""),e[0]=="-"?t.setProperty(e,r):t[e]=r}function $l(t,e,r,o,n){var s,a;if(e=="style")if(typeof r=="string")t.style.cssText=r;else{if(typeof o=="string"&&(t.style.cssText=o=""),o)for(e in o)r&&e in r||Sh(t.style,e);if(r)for(e in r)o&&r[e]===o[e]||Sh(t.style,e,r[e])}else if(e[0]=="o"&&e[1]=="n")typeof r!="function"&&(r=null),(t.__e||(t.__e={}))[e]=r,r&&typeof o=="function"||(a=Nc[e]||(Nc[e]=c_(e)),(t.__a||(t.__a={}))[e]=qc,s=e!=(e=e.replace(Th,"$1")),(e=e.slice(2))[0]<"a"&&(e=e.toLowerCase()),r?t.addEventListener(e,a,s):t.removeEventListener(e,a,s));else{if(n=="http://www.w3.org/2000/svg")e=e.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(e!="width"&&e!="height"&&e!="href"&&e!="list"&&e!="form"&&e!="tabIndex"&&e!="download"&&e!="rowSpan"&&e!="colSpan"&&e!="role"&&e!="popover"&&e in t)try{return void(t[e]=r??"")}catch{}if(typeof r=="function")return;r==null||r===!1&&e[4]!="-"?t.removeAttribute(e):t.setAttribute(e,e=="popover"&&r==1?"":r)}}function c_(t){return function(e){var r=this.__e;if(r){if(r=r[t],e[Wl]==null)e[Wl]=qc++;else if(e[Wl]<this.__a[t])return;return r(De.event?De.event(e):e)}}}function $c(t,e,r,o,n,s,a,i,l,f){var c,u,p,d,g,w,y,S,b,A,k,T,E,O,P,W,q,M,$=e.type;if(e.constructor!==ci)return null;128&r.__u&&(l=32&r.__u,c=r.__c.__z)&&(e.__u|=l,u=s=[],c.nodeType==8?i=Gl(c,s):s.push(c),i=s[0]||i),(c=De.__b)&&c(e);e:if(typeof $=="function"){p=a.length;try{if(S=e.props,b=(c=$.prototype)&&c.render,A=(c=$.contextType)&&o[c.__c],k=c?A?A.props.value:c.__:o,(d=r.__c)?(e.__c=d,2&d.__g&&(d.__g|=1)):(b?e.__c=d=new $(S,k):(e.__c=d=new Vl(S,k),d.constructor=$,d.render=p_),A&&A.sub(d),d.state||(d.state={}),d.__n=o,d.__g|=8,d.__h=[],d.__k=[]),b&&(d.__s||(d.__s=d.state),$.getDerivedStateFromProps&&(d.__s==d.state&&(d.__s=zn({},d.__s)),zn(d.__s,$.getDerivedStateFromProps(S,d.__s)))),g=d.props,w=d.state,d.__v=e,r.__c){if(S!==g&&b&&!$.getDerivedStateFromProps&&d.componentWillReceiveProps&&d.componentWillReceiveProps(S,k),e.__v==r.__v&&!(8&d.__g)||!(4&d.__g)&&d.shouldComponentUpdate&&d.shouldComponentUpdate(S,d.__s,k)===!1){e.__v!=r.__v&&(d.props=S,d.state=d.__s,d.__g&=-9),e.__e=r.__e,e.__k=r.__k,e.__k.some(function(F){F&&(F.__=e)}),Xl.push.apply(d.__h,d.__k),d.__k=[],d.__h.length&&a.push(d),i=Kn(r);break e}d.componentWillUpdate&&d.componentWillUpdate(S,d.__s,k),b&&d.componentDidUpdate&&d.__h.push(function(){d.componentDidUpdate(g,w,y)})}else b&&!$.getDerivedStateFromProps&&d.componentWillMount&&d.componentWillMount(),b&&d.componentDidMount&&d.__h.push(d.componentDidMount);d.context=k,d.props=S,d.__P=t,d.__g&=-5,T=De.__r,E=b?1:25;do d.__g&=-9,T&&T(e),c=d.render(d.props,d.state=d.__s,d.context);while(8&d.__g&&--E);b&&(Xl.push.apply(d.__h,d.__k),d.__k=[]),d.state=d.__s,d.getChildContext&&(o=zn({},o,d.getChildContext())),b&&r.__c&&d.getSnapshotBeforeUpdate&&(y=d.getSnapshotBeforeUpdate(g,w)),O=c&&c.type===ke&&c.key==null?c.props.children:c,S.__P&&(c=i,n=(t=S.__P).namespaceURI,l=s=null,r.props&&r.props.__P!=t&&(r.__k.some(function(F){F&&Vc(F,F)}),r.__k=null),i=r.__k&&Kn(r,0)),i=Bh(t,O,e,r,o,n,s,a,i,l,f),S.__P&&(e.__e=null,i=c),e.__u&=-161,u&&u.some(Gn),d.__h.length&&a.push(d),1&d.__g&&(d.__g&=-4)}catch(F){if(a.length=p,e.__v=null,l||s)if(F&&F.then){if(e.__u|=128|l,s){for(~(q=s.indexOf(i||void 0))||(q=s.length);(M=s[q-1])&&M.nodeType==8;)q--;for(;q<s.length;q++)if(M=s[q])if(s[q]=null,P){if(M==W)break}else{if(M.nodeType!=8)break;M.data.startsWith("$s")&&(W=Gl(P=M))}}if(!P){for(;i&&i.nodeType==8&&i.nextSibling;)i=i.nextSibling;P=i}(c=Gl(P=e.__c.__z||(e.__c.__z=P)))?(e.__e=P,i=c):e.__e=i,i=i&&i.nextSibling}else s&&s.some(Gn);else e.__e=r.__e;e.__k||(e.__k=r.__k||[]),e.__k.some(function(H){H&&(H.__=e)}),F&&F.then||Mh(e),(c=r.__c)&&c.__v!=e&&((e.__c=c).__v=e),De.__e(F,e,r)}}else i=e.__e=d_(r.__e,e,r,o,n,s,a,l,f,t);return(c=De.diffed)&&c(e),i}function Gl(t,e){if(t&&t.nodeType==8&&t.data.startsWith("$s"))for(var r=1;t=t.nextSibling;){if(t.nodeType==8){if(t.data.startsWith("$s"))r++;else if(t.data.startsWith("/$s")&&!--r)return t}e&&e.push(t)}}function Mh(t){t&&(t.__c&&(t.__c.__g|=4),t.__k&&t.__k.some(Mh))}function Lh(t,e,r){for(var o=0;o<r.length;)Wc(r[o++],r[o++],r[o++]);De.__c&&De.__c(e,t),t.some(function(n){try{t=n.__h,n.__h=[],t.some(function(s){s.call(n)})}catch(s){De.__e(s,n.__v)}})}function d_(t,e,r,o,n,s,a,i,l,f){var c,u,p,d,g,w,y,S,b=r.props||Kl,A=e.props,k=e.type;if(k=="svg"?n="http://www.w3.org/2000/svg":k=="math"?n="http://www.w3.org/1998/Math/MathML":n||(n="http://www.w3.org/1999/xhtml"),s){for(c=0;c<s.length;c++)if((g=s[c])&&(k?g.localName==k:g.nodeType==3)){t=g,s[c]=null;break}}if(!t){if(S=f.ownerDocument||document,!k)return S.createTextNode(A);t=S.createElementNS(n,k,A.is?A:f),i&&(De.__m&&De.__m(e,s),i=!1),s=null}if(k){if(f=k=="template"&&t.content||t,s=k=="textarea"&&A.defaultValue!=null?null:s&&jc.call(f.childNodes),!i&&s)for(b={},c=0;c<t.attributes.length;c++)b[(g=t.attributes[c]).name]=g.value;for(c in b)g=b[c],c=="dangerouslySetInnerHTML"?p=g:c=="children"||c in A||c=="value"&&"defaultValue"in A||c=="checked"&&"defaultChecked"in A||$l(t,c,null,g,n);for(c in A)g=A[c],c=="children"?d=g:c=="dangerouslySetInnerHTML"?u=g:c=="value"?w=g:c=="checked"?y=g:i&&typeof g!="function"||b[c]===g||$l(t,c,g,b[c],n);u?(i||p&&(u.__html==p.__html||u.__html==t.innerHTML)||(t.innerHTML=u.__html),e.__k=[]):(p&&(t.textContent=""),(k=="foreignObject"||n=="http://www.w3.org/1998/Math/MathML"&&l_.test(k))&&(n="http://www.w3.org/1999/xhtml"),Bh(f,d,e,r,o,n,s,a,s?s[0]:r.__k&&Kn(r,0),i,l),s&&s.some(Gn)),i&&k!="textarea"||(c="value",k=="progress"&&w==null?t.removeAttribute(c):w==null||w===t[c]&&(k!="progress"||w)||$l(t,c,w,b[c],n),c="checked",y!=null&&y!=t[c]&&$l(t,c,y,b[c],n))}else b===A||i&&t.data==A||(t.data=A);return t}function Wc(t,e,r,o){try{typeof t=="function"?e?e.__x=t(e)||1:o&&(o=o.__c||o.__e)&&(e=o.__x)&&(o.__x=null,typeof e=="function"?e():t(null)):t.current=e}catch(n){De.__e(n,r)}}function Vc(t,e,r){var o,n,s,a;if(De.unmount&&De.unmount(t),!(o=t.ref)||o.current&&o.current!=t.__e||Wc(o,null,e,t),o=t.__c){if(o.componentWillUnmount)try{o.componentWillUnmount()}catch(i){De.__e(i,e)}o.__P=o.__n=null}if(o=t.__k)for(a=0;a<o.length;a++)o[a]&&Vc(o[a],e,typeof t.type!="function"||r&&!t.props.__P);r||((o=t.__c)&&(o=o.__z)&&(n=Gl(o,s=[]))&&(o==t.__e&&s.some(Gn),Gn(n),Gn(o)),Gn(t.__e)),t.__e=t.__c=t.__=null}function p_(t,e,r){return this.constructor(t,r)}function Uh(t,e){var r,o,n,s;De.__&&De.__(t,e),e.nodeType==9&&(e=e.documentElement),o=(r=t&&32&t.__u)?null:e.__k,e.__k=ui(ke,{children:[t]}),n=[],s=[],$c(e,e.__k,o||Kl,Kl,e.namespaceURI,o?null:e.firstChild?jc.call(e.childNodes):null,n,o?o.__e:e.firstChild,r,s),Lh(n,e.__k,s),e.__k.props.children=null}function Xn(t){function e(r){var o,n;return this.getChildContext||(o=new Set,(n={})[e.__c]=this,this.getChildContext=function(){return n},this.shouldComponentUpdate=function(s){this.props.value!=s.value&&o.forEach(function(a){a.__g|=4,Hc(a)})},this.sub=function(s){o.add(s);var a=s.componentWillUnmount;s.componentWillUnmount=function(){o.delete(s),a&&a.call(s)}}),r.children}return e.__c="__cC"+Eh++,e.__=t,e.Provider=(e.Consumer=function(r,o){return r.children(o)}).contextType=e,e}De={__e:function(t,e,r,o){for(var n,s,a;e=e.__;)if((n=e.__c)&&(e=n.__v)&&!(1&n.__g)){n.__g|=4;try{if((a=(s=n.constructor)&&s.getDerivedStateFromError)&&n.setState(s.getDerivedStateFromError(t)),n.componentDidCatch&&(n.componentDidCatch(t,o||{}),a=1),a&&8&n.__g)return void(n.__g|=2)}catch(i){t=i}}throw zl=0,t}},vh=0,i_=function(t){return t!=null&&t.constructor===ci},Vl.prototype.setState=function(t,e){var r=this.__s;r&&r!=this.state||(r=this.__s=zn({},this.state)),typeof t=="function"&&(t=t(zn({},r),this.props)),t&&(zn(r,t),this.__v&&(e&&this.__k.push(e),Hc(this)))},Vl.prototype.forceUpdate=function(t){this.__v&&(this.__g|=4,t&&this.__h.push(t),Hc(this))},Vl.prototype.render=ke,en=[],zl=0,Ah=function(t,e){return t.__v.__b-e.__v.__b},Wl=Symbol(),Th=/(PointerCapture)$|Capture$/i,qc=0,Nc={},Eh=0;var $h,Nt,Ih,Gc=Object.is,Yl=0,Wh=[],Zl=[],Mt=De,Fh=Mt.__r,Dh=Mt.diffed,Nh=Mt.__c,Hh=Mt.unmount;function Js(t){var e=$h++;Mt.__h&&Mt.__h(Nt,e,Yl||t),Yl=0;var r=Nt.__H||(Nt.__H={__:[],__h:[]});return r.__[e]||(r.__[e]={})}function Le(t){return Yl=1,m_(Kh,t)}function m_(t,e,r){var o,n=Js(2);return n.t=t,n.__c||(n.__=[r?r(e):Kh(void 0,e),function(s){var a=(n.__N||n.__)[0],i=n.t(a,s);Gc(a,i)||(n.__N=[i,n.__[1]],n.__c.setState({}))}],n.__c=Nt,Nt.__f||(Nt.__f=!0,Nt.shouldComponentUpdate=(o=Nt.shouldComponentUpdate,function(s,a,i){var l=this.__H;if(!l)return!0;var f=!1,c=this.props!=s;if(l.__.some(function(p){p.__N&&(f=!0,Gc(p.__[0],p.__N[0])||(c=!0))}),o){var u=o.call(this,s,a,i);return f?u||c:u}return!f||c}))),n.__}function wt(t,e){var r=Js(3);!Mt.__s&&Kc(r.__H,e)&&(r.__P=!0,r.__=t,r.u=e,Nt.__H.__h.push(r))}function Vh(t,e){var r=Js(4);!Mt.__s&&Kc(r.__H,e)&&(r.__P=!1,r.__=t,r.u=e,Nt.__h.push(r))}function Oo(t){return Yl=5,Kr(function(){return{current:t}},[])}function Kr(t,e){var r=Js(7);return Kc(r.__H,e)&&(r.__=t(),r.__H=e),r.__}function Or(t){var e=Nt.context[t.__c],r=Js(9);return r.c=t,e?(r.__==null&&(r.__=!0,e.sub(Nt)),e.props.value):t.__}function Gh(t){var e=Js(10),r=Le();return e.__=t,Nt.componentDidCatch||(Nt.componentDidCatch=function(o,n){e.__&&e.__(o,n),r[1](o)}),[r[0],function(){return r[1]()}]}function zh(t){for(var e,r=[],o=function(){try{di(e)}catch(n){t?Mt.__e(n,{__:(e=e.__P)&&e.__v}):(e.__c=function(){throw n},r.push(e))}};e=Zl.shift();)o();Zl=r}function h_(){var t;do for(zh(1);t=Wh.shift();){var e=t.__H;if(t.__P&&e)try{e.__h.some(di),e.__h.some(zc),e.__h=[]}catch(r){e.__h=[],Mt.__e(r,t.__v)}}while(Zl.length)}Mt.__k=zh,Mt.__r=function(t){Fh&&Fh(t);var e=t.__c,r=e.__H;r&&(Nt==e?e.__h=[]:(r.__h.some(di),r.__h.some(zc)),r.__h=[],r.__.some(function(o){o.__N&&(o.__=o.__N),o.u=o.__N=void 0})),Nt=e,$h=0},Mt.diffed=function(t){Dh&&Dh(t);var e=t.__c;e&&e.__H&&(e.__H.__h.length&&jh(Wh.push(e)),e.__H.__.some(function(r){r.u&&(r.__H=r.u)})),Nt=null},Mt.__c=function(t,e){e.some(function(r){try{r.__h.some(di),r.__h=r.__h.filter(function(o){return!o.__||zc(o)})}catch(o){r.__h=[function(){throw o}]}}),Nh&&Nh(t,e)},Mt.unmount=function(t){Hh&&Hh(t);var e,r,o=t.__c;o&&o.__H&&(o.__H.__.some(function(n){try{if(n.__P&&n.__c){if(r===void 0){for(r=t.__;r&&(!r.__c||!r.__c.__P);)r=r.__;r=r&&r.__c}n.__P=r,jh(Zl.push(n))}else di(n)}catch(s){e=s}}),o.__H=void 0,e&&Mt.__e(e,o.__v))};var qh=typeof requestAnimationFrame=="function";function g_(t){var e=function(){clearTimeout(r),qh&&cancelAnimationFrame(o),setTimeout(t)},r=setTimeout(e,35),o=qh&&requestAnimationFrame(e)}function jh(t){t!=1&&Ih==Mt.requestAnimationFrame||((Ih=Mt.requestAnimationFrame)||g_)(h_)}function di(t){var e=t.__c;typeof e=="function"&&(t.__c=void 0,e())}function zc(t){t.__c=t.__()}function Kc(t,e){return!t||t.length!=e.length||e.some(function(r,o){return!Gc(r,t[o])})}function Kh(t,e){return typeof e=="function"?e(t):e}var x_="uplot",y_="u-hz",b_="u-vt",w_="u-title",__="u-wrap",k_="u-under",S_="u-over",v_="u-axis",Jn="u-off",A_="u-select",T_="u-cursor-x",E_="u-cursor-y",C_="u-cursor-pt",P_="u-legend",O_="u-live",B_="u-inline",R_="u-series",M_="u-marker",Xh="u-label",L_="u-value",mi="width",hi="height";var Yh="bottom",Qs="left",Xc="right",dd="#000",Zh=dd+"0",Yc="mousemove",Jh="mousedown",Zc="mouseup",Qh="mouseenter",e0="mouseleave",t0="dblclick",U_="resize",I_="scroll",r0="change",rf="dppxchange",pd="--",aa=typeof window<"u",rd=aa?document:null,ta=aa?window:null,F_=aa?navigator:null,Ne,Jl;function od(){let t=devicePixelRatio;Ne!=t&&(Ne=t,Jl&&sd(r0,Jl,od),Jl=matchMedia(`(min-resolution: ${Ne-.001}dppx) and (max-resolution: ${Ne+.001}dppx)`),Qn(r0,Jl,od),ta.dispatchEvent(new CustomEvent(rf)))}function pr(t,e){if(e!=null){let r=t.classList;!r.contains(e)&&r.add(e)}}function nd(t,e){let r=t.classList;r.contains(e)&&r.remove(e)}function rt(t,e,r){t.style[e]=r+"px"}function Xr(t,e,r,o){let n=rd.createElement(t);return e!=null&&pr(n,e),r?.insertBefore(n,o),n}function Br(t,e){return Xr("div",t,e)}var o0=new WeakMap;function uo(t,e,r,o,n){let s="translate("+e+"px,"+r+"px)",a=o0.get(t);s!=a&&(t.style.transform=s,o0.set(t,s),e<0||r<0||e>o||r>n?pr(t,Jn):nd(t,Jn))}var n0=new WeakMap;function s0(t,e,r){let o=e+r,n=n0.get(t);o!=n&&(n0.set(t,o),t.style.background=e,t.style.borderColor=r)}var a0=new WeakMap;function i0(t,e,r,o){let n=e+""+r,s=a0.get(t);n!=s&&(a0.set(t,n),t.style.height=r+"px",t.style.width=e+"px",t.style.marginLeft=o?-e/2+"px":0,t.style.marginTop=o?-r/2+"px":0)}var md={passive:!0},D_={...md,capture:!0};function Qn(t,e,r,o){e.addEventListener(t,r,o?D_:md)}function sd(t,e,r,o){e.removeEventListener(t,r,md)}aa&&od();function Yr(t,e,r,o){let n;r=r||0,o=o||e.length-1;let s=o<=2147483647;for(;o-r>1;)n=s?r+o>>1:mr((r+o)/2),e[n]<t?r=n:o=n;return t-e[r]<=e[o]-t?r:o}function U0(t){return(r,o,n)=>{let s=-1,a=-1;for(let i=o;i<=n;i++)if(t(r[i])){s=i;break}for(let i=n;i>=o;i--)if(t(r[i])){a=i;break}return[s,a]}}var I0=t=>t!=null,F0=t=>t!=null&&t>0,sf=U0(I0),N_=U0(F0);function H_(t,e,r,o=0,n=!1){let s=n?N_:sf,a=n?F0:I0;[e,r]=s(t,e,r);let i=t[e],l=t[e];if(e>-1)if(o==1)i=t[e],l=t[r];else if(o==-1)i=t[r],l=t[e];else for(let f=e;f<=r;f++){let c=t[f];a(c)&&(c<i?i=c:c>l&&(l=c))}return[i??Xe,l??-Xe]}function af(t,e,r,o){let n=u0(t),s=u0(e);t==e&&(n==-1?(t*=r,e/=r):(t/=r,e*=r));let a=r==10?Bo:D0,i=n==1?mr:Rr,l=s==1?Rr:mr,f=i(a(kt(t))),c=l(a(kt(e))),u=ra(r,f),p=ra(r,c);return r==10&&(f<0&&(u=Ye(u,-f)),c<0&&(p=Ye(p,-c))),o||r==2?(t=u*n,e=p*s):(t=j0(t,u),e=lf(e,p)),[t,e]}function hd(t,e,r,o){let n=af(t,e,r,o);return t==0&&(n[0]=0),e==0&&(n[1]=0),n}var gd=.1,l0={mode:3,pad:gd},xi={pad:0,soft:null,mode:0},q_={min:xi,max:xi};function of(t,e,r,o){return ff(r)?f0(t,e,r):(xi.pad=r,xi.soft=o?0:null,xi.mode=o?3:0,f0(t,e,q_))}function Ue(t,e){return t??e}function j_(t,e,r){for(e=Ue(e,0),r=Ue(r,t.length-1);e<=r;){if(t[e]!=null)return!0;e++}return!1}function f0(t,e,r){let o=r.min,n=r.max,s=Ue(o.pad,0),a=Ue(n.pad,0),i=Ue(o.hard,-Xe),l=Ue(n.hard,Xe),f=Ue(o.soft,Xe),c=Ue(n.soft,-Xe),u=Ue(o.mode,0),p=Ue(n.mode,0),d=e-t,g=Bo(d),w=Zt(kt(t),kt(e)),y=Bo(w),S=kt(y-g);(d<1e-24||S>10)&&(d=0,(t==0||e==0)&&(d=1e-24,u==2&&f!=Xe&&(s=0),p==2&&c!=-Xe&&(a=0)));let b=d||w||1e3,A=Bo(b),k=ra(10,mr(A)),T=b*(d==0?t==0?.1:1:s),E=Ye(j0(t-T,k/10),24),O=t>=f&&(u==1||u==3&&E<=f||u==2&&E>=f)?f:Xe,P=Zt(i,E<O&&t>=O?O:Zr(O,E)),W=b*(d==0?e==0?.1:1:a),q=Ye(lf(e+W,k/10),24),M=e<=c&&(p==1||p==3&&q>=c||p==2&&q<=c)?c:-Xe,$=Zr(l,q>M&&e<=M?M:Zt(M,q));return P==$&&P==0&&($=100),[P,$]}var $_=new Intl.NumberFormat(aa?F_.language:"en-US"),xd=t=>$_.format(t),hr=Math,tf=hr.PI,kt=hr.abs,mr=hr.floor,_t=hr.round,Rr=hr.ceil,Zr=hr.min,Zt=hr.max,ra=hr.pow,u0=hr.sign,Bo=hr.log10,D0=hr.log2,W_=(t,e=1)=>hr.sinh(t)*e,Jc=(t,e=1)=>hr.asinh(t/e),Xe=1/0;function c0(t){return(Bo((t^t>>31)-(t>>31))|0)+1}function ad(t,e,r){return Zr(Zt(t,e),r)}function N0(t){return typeof t=="function"}function Ce(t){return N0(t)?t:()=>t}var V_=()=>{},H0=t=>t,q0=(t,e)=>e,G_=t=>null,d0=t=>!0,p0=(t,e)=>t==e,z_=/\.\d*?(?=9{6,}|0{6,})/gm,es=t=>{if(W0(t)||rn.has(t))return t;let e=`${t}`,r=e.match(z_);if(r==null)return t;let o=r[0].length-1;if(e.indexOf("e-")!=-1){let[n,s]=e.split("e");return+`${es(n)}e${s}`}return Ye(t,o)};function Yn(t,e){return es(Ye(es(t/e))*e)}function lf(t,e){return es(Rr(es(t/e))*e)}function j0(t,e){return es(mr(es(t/e))*e)}function Ye(t,e=0){if(W0(t))return t;let r=10**e,o=t*r*(1+Number.EPSILON);return _t(o)/r}var rn=new Map;function $0(t){return((""+t).split(".")[1]||"").length}function bi(t,e,r,o){let n=[],s=o.map($0);for(let a=e;a<r;a++){let i=kt(a),l=Ye(ra(t,a),i);for(let f=0;f<o.length;f++){let c=t==10?+`${o[f]}e${a}`:o[f]*l,u=(a>=0?0:i)+(a>=s[f]?0:s[f]),p=t==10?c:Ye(c,u);n.push(p),rn.set(p,u)}}return n}var yi={},yd=[],oa=[null,null],tn=Array.isArray,W0=Number.isInteger,K_=t=>t===void 0;function m0(t){return typeof t=="string"}function ff(t){let e=!1;if(t!=null){let r=t.constructor;e=r==null||r==Object}return e}function X_(t){return t!=null&&typeof t=="object"}var Y_=Object.getPrototypeOf(Uint8Array),V0="__proto__";function na(t,e=ff){let r;if(tn(t)){let o=t.find(n=>n!=null);if(tn(o)||e(o)){r=Array(t.length);for(let n=0;n<t.length;n++)r[n]=na(t[n],e)}else r=t.slice()}else if(t instanceof Y_)r=t.slice();else if(e(t)){r={};for(let o in t)o!=V0&&(r[o]=na(t[o],e))}else r=t;return r}function ht(t){let e=arguments;for(let r=1;r<e.length;r++){let o=e[r];for(let n in o)n!=V0&&(ff(t[n])?ht(t[n],na(o[n])):t[n]=na(o[n]))}return t}var Z_=0,J_=1,Q_=2;function ek(t,e,r){for(let o=0,n,s=-1;o<e.length;o++){let a=e[o];if(a>s){for(n=a-1;n>=0&&t[n]==null;)t[n--]=null;for(n=a+1;n<r&&t[n]==null;)t[s=n++]=null}}}function tk(t,e){if(nk(t)){let a=t[0].slice();for(let i=1;i<t.length;i++)a.push(...t[i].slice(1));return sk(a[0])||(a=ok(a)),a}let r=new Set;for(let a=0;a<t.length;a++){let l=t[a][0],f=l.length;for(let c=0;c<f;c++)r.add(l[c])}let o=[Array.from(r).sort((a,i)=>a-i)],n=o[0].length,s=new Map;for(let a=0;a<n;a++)s.set(o[0][a],a);for(let a=0;a<t.length;a++){let i=t[a],l=i[0];for(let f=1;f<i.length;f++){let c=i[f],u=Array(n).fill(void 0),p=e?e[a][f]:J_,d=[];for(let g=0;g<c.length;g++){let w=c[g],y=s.get(l[g]);w===null?p!=Z_&&(u[y]=w,p==Q_&&d.push(y)):u[y]=w}ek(u,d,n),o.push(u)}}return o}var rk=typeof queueMicrotask>"u"?t=>Promise.resolve().then(t):queueMicrotask;function ok(t){let e=t[0],r=e.length,o=Array(r);for(let s=0;s<o.length;s++)o[s]=s;o.sort((s,a)=>e[s]-e[a]);let n=[];for(let s=0;s<t.length;s++){let a=t[s],i=Array(r);for(let l=0;l<r;l++)i[l]=a[o[l]];n.push(i)}return n}function nk(t){let e=t[0][0],r=e.length;for(let o=1;o<t.length;o++){let n=t[o][0];if(n.length!=r)return!1;if(n!=e){for(let s=0;s<r;s++)if(n[s]!=e[s])return!1}}return!0}function sk(t,e=100){let r=t.length;if(r<=1)return!0;let o=0,n=r-1;for(;o<=n&&t[o]==null;)o++;for(;n>=o&&t[n]==null;)n--;if(n<=o)return!0;let s=Zt(1,mr((n-o+1)/e));for(let a=t[o],i=o+s;i<=n;i+=s){let l=t[i];if(l!=null){if(l<=a)return!1;a=l}}return!0}var G0=["January","February","March","April","May","June","July","August","September","October","November","December"],z0=["Sunday","Monday","Tuesday","Wednesday","Thursday","Friday","Saturday"];function K0(t){return t.slice(0,3)}var ak=z0.map(K0),ik=G0.map(K0),lk={MMMM:G0,MMM:ik,WWWW:z0,WWW:ak};function pi(t){return(t<10?"0":"")+t}function fk(t){return(t<10?"00":t<100?"0":"")+t}var uk={YYYY:t=>t.getFullYear(),YY:t=>(t.getFullYear()+"").slice(2),MMMM:(t,e)=>e.MMMM[t.getMonth()],MMM:(t,e)=>e.MMM[t.getMonth()],MM:t=>pi(t.getMonth()+1),M:t=>t.getMonth()+1,DD:t=>pi(t.getDate()),D:t=>t.getDate(),WWWW:(t,e)=>e.WWWW[t.getDay()],WWW:(t,e)=>e.WWW[t.getDay()],HH:t=>pi(t.getHours()),H:t=>t.getHours(),h:t=>{let e=t.getHours();return e==0?12:e>12?e-12:e},AA:t=>t.getHours()>=12?"PM":"AM",aa:t=>t.getHours()>=12?"pm":"am",a:t=>t.getHours()>=12?"p":"a",mm:t=>pi(t.getMinutes()),m:t=>t.getMinutes(),ss:t=>pi(t.getSeconds()),s:t=>t.getSeconds(),fff:t=>fk(t.getMilliseconds())};function bd(t,e){e=e||lk;let r=[],o=/\{([a-z]+)\}|[^{]+/gi,n;for(;n=o.exec(t);)r.push(n[0][0]=="{"?uk[n[1]]:n[0]);return s=>{let a="";for(let i=0;i<r.length;i++)a+=typeof r[i]=="string"?r[i]:r[i](s,e);return a}}var ck=new Intl.DateTimeFormat().resolvedOptions().timeZone;function dk(t,e){let r;return e=="UTC"||e=="Etc/UTC"?r=new Date(+t+t.getTimezoneOffset()*6e4):e==ck?r=t:(r=new Date(t.toLocaleString("en-US",{timeZone:e})),r.setMilliseconds(t.getMilliseconds())),r}var X0=t=>t%1==0,nf=[1,2,2.5,5],pk=bi(10,-32,0,nf),Y0=bi(10,0,32,nf),mk=Y0.filter(X0),Zn=pk.concat(Y0),wd=`
`,Z0="{YYYY}",h0=wd+Z0,J0="{M}/{D}",gi=wd+J0,Ql=gi+"/{YY}",Q0="{aa}",hk="{h}:{mm}",ea=hk+Q0,g0=wd+ea,x0=":{ss}",je=null;function eg(t){let e=t*1e3,r=e*60,o=r*60,n=o*24,s=n*30,a=n*365,l=(t==1?bi(10,0,3,nf).filter(X0):bi(10,-3,0,nf)).concat([e,e*5,e*10,e*15,e*30,r,r*5,r*10,r*15,r*30,o,o*2,o*3,o*4,o*6,o*8,o*12,n,n*2,n*3,n*4,n*5,n*6,n*7,n*8,n*9,n*10,n*15,s,s*2,s*3,s*4,s*6,a,a*2,a*5,a*10,a*25,a*50,a*100]),f=[[a,Z0,je,je,je,je,je,je,1],[n*28,"{MMM}",h0,je,je,je,je,je,1],[n,J0,h0,je,je,je,je,je,1],[o,"{h}"+Q0,Ql,je,gi,je,je,je,1],[r,ea,Ql,je,gi,je,je,je,1],[e,x0,Ql+" "+ea,je,gi+" "+ea,je,g0,je,1],[t,x0+".{fff}",Ql+" "+ea,je,gi+" "+ea,je,g0,je,1]];function c(u){return(p,d,g,w,y,S)=>{let b=[],A=y>=a,k=y>=s&&y<a,T=u(g),E=Ye(T*t,3),O=Qc(T.getFullYear(),A?0:T.getMonth(),k||A?1:T.getDate()),P=Ye(O*t,3);if(k||A){let W=k?y/s:0,q=A?y/a:0,M=E==P?E:Ye(Qc(O.getFullYear()+q,O.getMonth()+W,1)*t,3),$=new Date(_t(M/t)),F=$.getFullYear(),H=$.getMonth();for(let z=0;M<=w;z++){let j=Qc(F+q*z,H+W*z,1),N=j-u(Ye(j*t,3));M=Ye((+j+N)*t,3),M<=w&&b.push(M)}}else{let W=y>=n?n:y,q=mr(g)-mr(E),M=P+q+lf(E-P,W);b.push(M);let $=u(M),F=$.getHours()+$.getMinutes()/r+$.getSeconds()/o,H=y/o,z=p.axes[d]._space,j=S/z;for(;M=Ye(M+y,t==1?0:3),!(M>w);)if(H>1){let N=mr(Ye(F+H,6))%24,te=u(M).getHours()-N;te>1&&(te=-1),M-=te*o,F=(F+H)%24;let se=b[b.length-1];Ye((M-se)/y,3)*j>=.7&&b.push(M)}else b.push(M)}return b}}return[l,f,c]}var[gk,xk,yk]=eg(1),[bk,wk,_k]=eg(.001);bi(2,-53,53,[1]);function y0(t,e){return t.map(r=>r.map((o,n)=>n==0||n==8||o==null?o:e(n==1||r[8]==0?o:r[1]+o)))}function b0(t,e){return(r,o,n,s,a)=>{let i=e.find(g=>a>=g[0])||e[e.length-1],l,f,c,u,p,d;return o.map(g=>{let w=t(g),y=w.getFullYear(),S=w.getMonth(),b=w.getDate(),A=w.getHours(),k=w.getMinutes(),T=w.getSeconds(),E=y!=l&&i[2]||S!=f&&i[3]||b!=c&&i[4]||A!=u&&i[5]||k!=p&&i[6]||T!=d&&i[7]||i[1];return l=y,f=S,c=b,u=A,p=k,d=T,E(w)})}}function kk(t,e){let r=bd(e);return(o,n,s,a,i)=>n.map(l=>r(t(l)))}function Qc(t,e,r){return new Date(t,e,r)}function w0(t,e){return e(t)}var Sk="{YYYY}-{MM}-{DD} {h}:{mm}{aa}";function _0(t,e){return(r,o,n,s)=>s==null?pd:e(t(o))}function vk(t,e){let r=t.series[e];return r.width?r.stroke(t,e):r.points.width?r.points.stroke(t,e):null}function Ak(t,e){return t.series[e].fill(t,e)}var Tk={show:!0,live:!0,isolate:!1,mount:V_,markers:{show:!0,width:2,stroke:vk,fill:Ak,dash:"solid"},idx:null,idxs:null,values:[]};function Ek(t,e){let r=t.cursor.points,o=Br(),n=r.size(t,e);rt(o,mi,n),rt(o,hi,n);let s=n/-2;rt(o,"marginLeft",s),rt(o,"marginTop",s);let a=r.width(t,e,n);return a&&rt(o,"borderWidth",a),o}function Ck(t,e){let r=t.series[e].points;return r._fill||r._stroke}function Pk(t,e){let r=t.series[e].points;return r._stroke||r._fill}function Ok(t,e){return t.series[e].points.size}var ed=[0,0];function Bk(t,e,r){return ed[0]=e,ed[1]=r,ed}function ef(t,e,r,o=!0){return n=>{n.button==0&&(!o||n.target==e)&&r(n)}}function td(t,e,r,o=!0){return n=>{(!o||n.target==e)&&r(n)}}var Rk={show:!0,x:!0,y:!0,lock:!1,move:Bk,points:{one:!1,show:Ek,size:Ok,width:0,stroke:Pk,fill:Ck},bind:{mousedown:ef,mouseup:ef,click:ef,dblclick:ef,mousemove:td,mouseleave:td,mouseenter:td},drag:{setScale:!0,x:!0,y:!1,dist:0,uni:null,click:(t,e)=>{e.stopPropagation(),e.stopImmediatePropagation()},_x:!1,_y:!1},focus:{dist:(t,e,r,o,n)=>o-n,prox:-1,bias:0},hover:{skip:[void 0],prox:null,bias:0},left:-10,top:-10,idx:null,dataIdx:null,idxs:null,event:null},tg={show:!0,stroke:"rgba(0,0,0,0.07)",width:2},_d=ht({},tg,{filter:q0}),rg=ht({},_d,{size:10}),og=ht({},tg,{show:!1}),kd='12px system-ui, -apple-system, "Segoe UI", Roboto, "Helvetica Neue", Arial, "Noto Sans", sans-serif, "Apple Color Emoji", "Segoe UI Emoji", "Segoe UI Symbol", "Noto Color Emoji"',ng="bold "+kd,sg=1.5,k0={show:!0,scale:"x",stroke:dd,space:50,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:ng,side:2,grid:_d,ticks:rg,border:og,font:kd,lineGap:sg,rotate:0},Mk="Value",Lk="Time",S0={show:!0,scale:"x",auto:!1,sorted:1,min:Xe,max:-Xe,idxs:[]};function Uk(t,e,r,o,n){return e.map(s=>s==null?"":xd(s))}function Ik(t,e,r,o,n,s,a){let i=[],l=rn.get(n)||0;r=a?r:Ye(lf(r,n),l);for(let f=r;f<=o;f=Ye(f+n,l))i.push(Object.is(f,-0)?0:f);return i}function id(t,e,r,o,n,s,a){let i=[],l=t.scales[t.axes[e].scale].log,f=l==10?Bo:D0,c=mr(f(r));n=ra(l,c),l==10&&(n=Zn[Yr(n,Zn)]);let u=r,p=n*l;l==10&&(p=Zn[Yr(p,Zn)]);do i.push(u),u=u+n,l==10&&!rn.has(u)&&(u=Ye(u,rn.get(n))),u>=p&&(n=u,p=n*l,l==10&&(p=Zn[Yr(p,Zn)]));while(u<=o);return i}function Fk(t,e,r,o,n,s,a){let l=t.scales[t.axes[e].scale].asinh,f=o>l?id(t,e,Zt(l,r),o,n):[l],c=o>=0&&r<=0?[0]:[];return(r<-l?id(t,e,Zt(l,-o),-r,n):[l]).reverse().map(p=>-p).concat(c,f)}var ag=/./,Dk=/[12357]/,Nk=/[125]/,v0=/1/,ld=(t,e,r,o)=>t.map((n,s)=>e==4&&n==0||s%o==0&&r.test(n.toExponential()[n<0?1:0])?n:null);function Hk(t,e,r,o,n){let s=t.axes[r],a=s.scale,i=t.scales[a],l=t.valToPos,f=s._space,c=l(10,a),u=l(9,a)-c>=f?ag:l(7,a)-c>=f?Dk:l(5,a)-c>=f?Nk:v0;if(u==v0){let p=kt(l(1,a)-c);if(p<f)return ld(e.slice().reverse(),i.distr,u,Rr(f/p)).reverse()}return ld(e,i.distr,u,1)}function qk(t,e,r,o,n){let s=t.axes[r],a=s.scale,i=s._space,l=t.valToPos,f=kt(l(1,a)-l(2,a));return f<i?ld(e.slice().reverse(),3,ag,Rr(i/f)).reverse():e}function jk(t,e,r,o){return o==null?pd:e==null?"":xd(e)}var A0={show:!0,scale:"y",stroke:dd,space:30,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:ng,side:3,grid:_d,ticks:rg,border:og,font:kd,lineGap:sg,rotate:0};function $k(t,e){let r=3+(t||1)*2;return Ye(r*e,3)}function Wk(t,e){let{scale:r,idxs:o}=t.series[0],n=t._data[0],s=t.valToPos(n[o[0]],r,!0),a=t.valToPos(n[o[1]],r,!0),i=kt(a-s),l=t.series[e],f=i/(l.points.space*Ne);return o[1]-o[0]<=f}var T0={scale:null,auto:!0,sorted:0,min:Xe,max:-Xe},ig=(t,e,r,o,n)=>n,E0={show:!0,auto:!0,sorted:0,gaps:ig,alpha:1,facets:[ht({},T0,{scale:"x"}),ht({},T0,{scale:"y"})]},C0={scale:"y",auto:!0,sorted:0,show:!0,spanGaps:!1,gaps:ig,alpha:1,points:{show:Wk,filter:null},values:null,min:Xe,max:-Xe,idxs:[],path:null,clip:null};function Vk(t,e,r,o,n){return r/10}var lg={time:!0,auto:!0,distr:1,log:10,asinh:1,min:null,max:null,dir:1,ori:0},Gk=ht({},lg,{time:!1,ori:1}),P0={};function fg(t,e){let r=P0[t];return r||(r={key:t,plots:[],sub(o){r.plots.push(o)},unsub(o){r.plots=r.plots.filter(n=>n!=o)},pub(o,n,s,a,i,l,f){for(let c=0;c<r.plots.length;c++)r.plots[c]!=n&&r.plots[c].pub(o,n,s,a,i,l,f)}},t!=null&&(P0[t]=r)),r}var sa=1,fd=2;function ts(t,e,r){let o=t.mode,n=t.series[e],s=o==2?t._data[e]:t._data,a=t.scales,i=t.bbox,l=s[0],f=o==2?s[1]:s[e],c=o==2?a[n.facets[0].scale]:a[t.series[0].scale],u=o==2?a[n.facets[1].scale]:a[n.scale],p=i.left,d=i.top,g=i.width,w=i.height,y=t.valToPosH,S=t.valToPosV;return c.ori==0?r(n,l,f,c,u,y,S,p,d,g,w,cf,ia,pf,cg,pg):r(n,l,f,c,u,S,y,d,p,w,g,df,la,Ad,dg,mg)}function Sd(t,e){let r=0,o=0,n=Ue(t.bands,yd);for(let s=0;s<n.length;s++){let a=n[s];a.series[0]==e?r=a.dir:a.series[1]==e&&(a.dir==1?o|=1:o|=2)}return[r,o==1?-1:o==2?1:o==3?2:0]}function zk(t,e,r,o,n){let s=t.mode,a=t.series[e],i=s==2?a.facets[1].scale:a.scale,l=t.scales[i];return n==-1?l.min:n==1?l.max:l.distr==3?l.dir==1?l.min:l.max:0}function Ro(t,e,r,o,n,s){return ts(t,e,(a,i,l,f,c,u,p,d,g,w,y)=>{let S=a.pxRound,b=f.dir*(f.ori==0?1:-1),A=f.ori==0?ia:la,k,T;b==1?(k=r,T=o):(k=o,T=r);let E=S(u(i[k],f,w,d)),O=S(p(l[k],c,y,g)),P=S(u(i[T],f,w,d)),W=S(p(s==1?c.max:c.min,c,y,g)),q=new Path2D(n);return A(q,P,W),A(q,E,W),A(q,E,O),q})}function uf(t,e,r,o,n,s){let a=null;if(t.length>0){a=new Path2D;let i=e==0?pf:Ad,l=r;for(let u=0;u<t.length;u++){let p=t[u];if(p[1]>p[0]){let d=p[0]-l;d>0&&i(a,l,o,d,o+s),l=p[1]}}let f=r+n-l,c=10;f>0&&i(a,l,o-c/2,f,o+s+c)}return a}function Kk(t,e,r){let o=t[t.length-1];o&&o[0]==e?o[1]=r:t.push([e,r])}function vd(t,e,r,o,n,s,a){let i=[],l=t.length;for(let f=n==1?r:o;f>=r&&f<=o;f+=n)if(e[f]===null){let u=f,p=f;if(n==1)for(;++f<=o&&e[f]===null;)p=f;else for(;--f>=r&&e[f]===null;)p=f;let d=s(t[u]),g=p==u?d:s(t[p]),w=u-n;d=a<=0&&w>=0&&w<l?s(t[w]):d;let S=p+n;g=a>=0&&S>=0&&S<l?s(t[S]):g,g>=d&&i.push([d,g])}return i}function O0(t){return t==0?H0:t==1?_t:e=>Yn(e,t)}function ug(t){let e=t==0?cf:df,r=t==0?(n,s,a,i,l,f)=>{n.arcTo(s,a,i,l,f)}:(n,s,a,i,l,f)=>{n.arcTo(a,s,l,i,f)},o=t==0?(n,s,a,i,l)=>{n.rect(s,a,i,l)}:(n,s,a,i,l)=>{n.rect(a,s,l,i)};return(n,s,a,i,l,f=0,c=0)=>{f==0&&c==0?o(n,s,a,i,l):(f=Zr(f,i/2,l/2),c=Zr(c,i/2,l/2),e(n,s+f,a),r(n,s+i,a,s+i,a+l,f),r(n,s+i,a+l,s,a+l,c),r(n,s,a+l,s,a,c),r(n,s,a,s+i,a,f),n.closePath())}}var cf=(t,e,r)=>{t.moveTo(e,r)},df=(t,e,r)=>{t.moveTo(r,e)},ia=(t,e,r)=>{t.lineTo(e,r)},la=(t,e,r)=>{t.lineTo(r,e)},pf=ug(0),Ad=ug(1),cg=(t,e,r,o,n,s)=>{t.arc(e,r,o,n,s)},dg=(t,e,r,o,n,s)=>{t.arc(r,e,o,n,s)},pg=(t,e,r,o,n,s,a)=>{t.bezierCurveTo(e,r,o,n,s,a)},mg=(t,e,r,o,n,s,a)=>{t.bezierCurveTo(r,e,n,o,a,s)};function hg(t){return(e,r,o,n,s)=>ts(e,r,(a,i,l,f,c,u,p,d,g,w,y)=>{let{pxRound:S,points:b}=a,A,k;f.ori==0?(A=cf,k=cg):(A=df,k=dg);let T=Ye(b.width*Ne,3),E=(b.size-b.width)/2*Ne,O=Ye(E*2,3),P=new Path2D,W=new Path2D,{left:q,top:M,width:$,height:F}=e.bbox;pf(W,q-O,M-O,$+O*2,F+O*2);let H=z=>{if(l[z]!=null){let j=S(u(i[z],f,w,d)),N=S(p(l[z],c,y,g));A(P,j+E,N),k(P,j,N,E,0,tf*2)}};if(s)s.forEach(H);else for(let z=o;z<=n;z++)H(z);return{stroke:T>0?P:null,fill:P,clip:W,flags:sa|fd}})}function gg(t){return(e,r,o,n,s,a)=>{o!=n&&(s!=o&&a!=o&&t(e,r,o),s!=n&&a!=n&&t(e,r,n),t(e,r,a))}}var Xk=gg(ia),Yk=gg(la);function xg(t){let e=Ue(t?.alignGaps,0);return(r,o,n,s)=>ts(r,o,(a,i,l,f,c,u,p,d,g,w,y)=>{[n,s]=sf(l,n,s);let S=a.pxRound,b=F=>S(u(F,f,w,d)),A=F=>S(p(F,c,y,g)),k,T;f.ori==0?(k=ia,T=Xk):(k=la,T=Yk);let E=f.dir*(f.ori==0?1:-1),O={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:sa},P=O.stroke,W=!1;if(s-n>=w*4){let F=G=>r.posToVal(G,f.key,!0),H=null,z=null,j,N,Q,Z=b(i[E==1?n:s]),te=b(i[n]),se=b(i[s]),re=F(E==1?te+1:se-1);for(let G=E==1?n:s;G>=n&&G<=s;G+=E){let R=i[G],Y=(E==1?R<re:R>re)?Z:b(R),D=l[G];Y==Z?D!=null?(N=D,H==null?(k(P,Y,A(N)),j=H=z=N):N<H?H=N:N>z&&(z=N)):D===null&&(W=!0):(H!=null&&T(P,Z,A(H),A(z),A(j),A(N)),D!=null?(N=D,k(P,Y,A(N)),H=z=j=N):(H=z=null,D===null&&(W=!0)),Z=Y,re=F(Z+E))}H!=null&&H!=z&&Q!=Z&&T(P,Z,A(H),A(z),A(j),A(N))}else for(let F=E==1?n:s;F>=n&&F<=s;F+=E){let H=l[F];H===null?W=!0:H!=null&&k(P,b(i[F]),A(H))}let[M,$]=Sd(r,o);if(a.fill!=null||M!=0){let F=O.fill=new Path2D(P),H=a.fillTo(r,o,a.min,a.max,M),z=A(H),j=b(i[n]),N=b(i[s]);E==-1&&([N,j]=[j,N]),k(F,N,z),k(F,j,z)}if(!a.spanGaps){let F=[];W&&F.push(...vd(i,l,n,s,E,b,e)),O.gaps=F=a.gaps(r,o,n,s,F),O.clip=uf(F,f.ori,d,g,w,y)}return $!=0&&(O.band=$==2?[Ro(r,o,n,s,P,-1),Ro(r,o,n,s,P,1)]:Ro(r,o,n,s,P,$)),O})}function Zk(t){let e=Ue(t.align,1),r=Ue(t.ascDesc,!1),o=Ue(t.alignGaps,0),n=Ue(t.extend,!1);return(s,a,i,l)=>ts(s,a,(f,c,u,p,d,g,w,y,S,b,A)=>{[i,l]=sf(u,i,l);let k=f.pxRound,{left:T,width:E}=s.bbox,O=te=>k(g(te,p,b,y)),P=te=>k(w(te,d,A,S)),W=p.ori==0?ia:la,q={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:sa},M=q.stroke,$=p.dir*(p.ori==0?1:-1),F=P(u[$==1?i:l]),H=O(c[$==1?i:l]),z=H,j=H;n&&e==-1&&(j=T,W(M,j,F)),W(M,H,F);for(let te=$==1?i:l;te>=i&&te<=l;te+=$){let se=u[te];if(se==null)continue;let re=O(c[te]),G=P(se);e==1?W(M,re,F):W(M,z,G),W(M,re,G),F=G,z=re}let N=z;n&&e==1&&(N=T+E,W(M,N,F));let[Q,Z]=Sd(s,a);if(f.fill!=null||Q!=0){let te=q.fill=new Path2D(M),se=f.fillTo(s,a,f.min,f.max,Q),re=P(se);W(te,N,re),W(te,j,re)}if(!f.spanGaps){let te=[];te.push(...vd(c,u,i,l,$,O,o));let se=f.width*Ne/2,re=r||e==1?se:-se,G=r||e==-1?-se:se;te.forEach(R=>{R[0]+=re,R[1]+=G}),q.gaps=te=f.gaps(s,a,i,l,te),q.clip=uf(te,p.ori,y,S,b,A)}return Z!=0&&(q.band=Z==2?[Ro(s,a,i,l,M,-1),Ro(s,a,i,l,M,1)]:Ro(s,a,i,l,M,Z)),q})}function B0(t,e,r,o,n,s,a=Xe){if(t.length>1){let i=null;for(let l=0,f=1/0;l<t.length;l++)if(e[l]!==void 0){if(i!=null){let c=kt(t[l]-t[i]);c<f&&(f=c,a=kt(r(t[l],o,n,s)-r(t[i],o,n,s)))}i=l}}return a}function Jk(t){t=t||yi;let e=Ue(t.size,[.6,Xe,1]),r=t.align||0,o=t.gap||0,n=t.radius;n=n==null?[0,0]:typeof n=="number"?[n,0]:n;let s=Ce(n),a=1-e[0],i=Ue(e[1],Xe),l=Ue(e[2],1),f=Ue(t.disp,yi),c=Ue(t.each,d=>{}),{fill:u,stroke:p}=f;return(d,g,w,y)=>ts(d,g,(S,b,A,k,T,E,O,P,W,q,M)=>{let $=S.pxRound,F=r,H=o*Ne,z=i*Ne,j=l*Ne,N,Q;k.ori==0?[N,Q]=s(d,g):[Q,N]=s(d,g);let Z=k.dir*(k.ori==0?1:-1),te=k.ori==0?pf:Ad,se=k.ori==0?c:(ie,Je,bt,Is,Dn,no,Nn)=>{c(ie,Je,bt,Dn,Is,Nn,no)},re=Ue(d.bands,yd).find(ie=>ie.series[0]==g),G=re!=null?re.dir:0,R=S.fillTo(d,g,S.min,S.max,G),C=$(O(R,T,M,W)),Y,D,ye,Oe=q,me=$(S.width*Ne),xe=!1,lr=null,vr=null,Ko=null,Ms=null;u!=null&&(me==0||p!=null)&&(xe=!0,lr=u.values(d,g,w,y),vr=new Map,new Set(lr).forEach(ie=>{ie!=null&&vr.set(ie,new Path2D)}),me>0&&(Ko=p.values(d,g,w,y),Ms=new Map,new Set(Ko).forEach(ie=>{ie!=null&&Ms.set(ie,new Path2D)})));let{x0:Ls,size:ri}=f;if(Ls!=null&&ri!=null){F=1,b=Ls.values(d,g,w,y),Ls.unit==2&&(b=b.map(bt=>d.posToVal(P+bt*q,k.key,!0)));let ie=ri.values(d,g,w,y);ri.unit==2?D=ie[0]*q:D=E(ie[0],k,q,P)-E(0,k,q,P),Oe=B0(b,A,E,k,q,P,Oe),ye=Oe-D+H}else Oe=B0(b,A,E,k,q,P,Oe),ye=Oe*a+H,D=Oe-ye;ye<1&&(ye=0),me>=D/2&&(me=0),ye<5&&($=H0);let Ml=ye>0,In=Oe-ye-(Ml?me:0);D=$(ad(In,j,z)),Y=(F==0?D/2:F==Z?0:D)-F*Z*((F==0?H/2:0)+(Ml?me/2:0));let zt={stroke:null,fill:null,clip:null,band:null,gaps:null,flags:0},Us=xe?null:new Path2D,Co=null;if(re!=null)Co=d.data[re.series[1]];else{let{y0:ie,y1:Je}=f;ie!=null&&Je!=null&&(A=Je.values(d,g,w,y),Co=ie.values(d,g,w,y))}let Fn=N*D,_e=Q*D;for(let ie=Z==1?w:y;ie>=w&&ie<=y;ie+=Z){let Je=A[ie];if(Je==null)continue;if(Co!=null){let tr=Co[ie]??0;if(Je-tr==0)continue;C=O(tr,T,M,W)}let bt=k.distr!=2||f!=null?b[ie]:ie,Is=E(bt,k,q,P),Dn=O(Ue(Je,R),T,M,W),no=$(Is-Y),Nn=$(Zt(Dn,C)),fr=$(Zr(Dn,C)),Ar=Nn-fr;if(Je!=null){let tr=Je<0?_e:Fn,Wr=Je<0?Fn:_e;xe?(me>0&&Ko[ie]!=null&&te(Ms.get(Ko[ie]),no,fr+mr(me/2),D,Zt(0,Ar-me),tr,Wr),lr[ie]!=null&&te(vr.get(lr[ie]),no,fr+mr(me/2),D,Zt(0,Ar-me),tr,Wr)):te(Us,no,fr+mr(me/2),D,Zt(0,Ar-me),tr,Wr),se(d,g,ie,no-me/2,fr,D+me,Ar)}}return me>0?zt.stroke=xe?Ms:Us:xe||(zt._fill=S.width==0?S._fill:S._stroke??S._fill,zt.width=0),zt.fill=xe?vr:Us,zt})}function Qk(t,e){let r=Ue(e?.alignGaps,0);return(o,n,s,a)=>ts(o,n,(i,l,f,c,u,p,d,g,w,y,S)=>{[s,a]=sf(f,s,a);let b=i.pxRound,A=N=>b(p(N,c,y,g)),k=N=>b(d(N,u,S,w)),T,E,O;c.ori==0?(T=cf,O=ia,E=pg):(T=df,O=la,E=mg);let P=c.dir*(c.ori==0?1:-1),W=A(l[P==1?s:a]),q=W,M=[],$=[];for(let N=P==1?s:a;N>=s&&N<=a;N+=P)if(f[N]!=null){let Z=l[N],te=A(Z);M.push(q=te),$.push(k(f[N]))}let F={stroke:t(M,$,T,O,E,b),fill:null,clip:null,band:null,gaps:null,flags:sa},H=F.stroke,[z,j]=Sd(o,n);if(i.fill!=null||z!=0){let N=F.fill=new Path2D(H),Q=i.fillTo(o,n,i.min,i.max,z),Z=k(Q);O(N,q,Z),O(N,W,Z)}if(!i.spanGaps){let N=[];N.push(...vd(l,f,s,a,P,A,r)),F.gaps=N=i.gaps(o,n,s,a,N),F.clip=uf(N,c.ori,g,w,y,S)}return j!=0&&(F.band=j==2?[Ro(o,n,s,a,H,-1),Ro(o,n,s,a,H,1)]:Ro(o,n,s,a,H,j)),F})}function eS(t){return Qk(tS,t)}function tS(t,e,r,o,n,s){let a=t.length;if(a<2)return null;let i=new Path2D;if(r(i,t[0],e[0]),a==2)o(i,t[1],e[1]);else{let l=Array(a),f=Array(a-1),c=Array(a-1),u=Array(a-1);for(let p=0;p<a-1;p++)c[p]=e[p+1]-e[p],u[p]=t[p+1]-t[p],f[p]=c[p]/u[p];l[0]=f[0];for(let p=1;p<a-1;p++)f[p]===0||f[p-1]===0||f[p-1]>0!=f[p]>0?l[p]=0:(l[p]=3*(u[p-1]+u[p])/((2*u[p]+u[p-1])/f[p-1]+(u[p]+2*u[p-1])/f[p]),isFinite(l[p])||(l[p]=0));l[a-1]=f[a-2];for(let p=0;p<a-1;p++)n(i,t[p]+u[p]/3,e[p]+l[p]*u[p]/3,t[p+1]-u[p]/3,e[p+1]-l[p+1]*u[p]/3,t[p+1],e[p+1])}return i}var ud=new Set;function R0(){for(let t of ud)t.syncRect(!0)}aa&&(Qn(U_,ta,R0),Qn(I_,ta,R0,!0),Qn(rf,ta,()=>{jt.pxRatio=Ne}));var rS=xg(),oS=hg();function M0(t,e,r,o){return(o?[t[0],t[1]].concat(t.slice(2)):[t[0]].concat(t.slice(1))).map((s,a)=>cd(s,a,e,r))}function nS(t,e){return t.map((r,o)=>o==0?{}:ht({},e,r))}function cd(t,e,r,o){return ht({},e==0?r:o,t)}function yg(t,e,r){return e==null?oa:[e,r]}var sS=yg;function aS(t,e,r){return e==null?oa:of(e,r,gd,!0)}function bg(t,e,r,o){return e==null?oa:af(e,r,t.scales[o].log,!1)}var iS=bg;function wg(t,e,r,o){return e==null?oa:hd(e,r,t.scales[o].log,!1)}var lS=wg;function fS(t,e,r,o,n){let s=Zt(c0(t),c0(e)),a=e-t,i=Yr(n/o*a,r);do{let l=r[i],f=o*l/a;if(f>=n&&s+(l<5?rn.get(l):0)<=17)return[l,f]}while(++i<r.length);return[0,0]}function L0(t){let e,r;return t=t.replace(/(\d+)px/,(o,n)=>(e=_t((r=+n)*Ne))+"px"),[t,e,r]}function uS(t){t.show&&[t.font,t.labelFont].forEach(e=>{let r=Ye(e[2]*Ne,1);e[0]=e[0].replace(/[0-9.]+px/,r+"px"),e[1]=r})}function jt(t,e,r){let o={mode:Ue(t.mode,1)},n=o.mode;function s(m,x,_,v){let B=x.valToPct(m);return v+_*(x.dir==-1?1-B:B)}function a(m,x,_,v){let B=x.valToPct(m);return v+_*(x.dir==-1?B:1-B)}function i(m,x,_,v){return x.ori==0?s(m,x,_,v):a(m,x,_,v)}o.valToPosH=s,o.valToPosV=a;let l=!1;o.status=0;let f=o.root=Br(x_);if(t.id!=null&&(f.id=t.id),pr(f,t.class),t.title){let m=Br(w_,f);m.textContent=t.title}let c=Xr("canvas"),u=o.ctx=c.getContext("2d"),p=Br(__,f);Qn("click",p,m=>{m.target===g&&(Qe!=zs||nt!=Ks)&&Dt.click(o,m)},!0);let d=o.under=Br(k_,p);p.appendChild(c);let g=o.over=Br(S_,p);t=na(t);let w=+Ue(t.pxAlign,1),y=O0(w);(t.plugins||[]).forEach(m=>{m.opts&&(t=m.opts(o,t)||t)});let S=t.ms||.001,b=o.series=n==1?M0(t.series||[],S0,C0,!1):nS(t.series||[null],E0),A=o.axes=M0(t.axes||[],k0,A0,!0),k=o.scales={},T=o.bands=t.bands||[];T.forEach(m=>{m.fill=Ce(m.fill||null),m.dir=Ue(m.dir,-1)});let E=n==2?b[1].facets[0].scale:b[0].scale,O={axes:G2,series:q2},P=(t.drawOrder||["axes","series"]).map(m=>O[m]);function W(m){let x=m.distr==3?_=>Bo(_>0?_:m.clamp(o,_,m.min,m.max,m.key)):m.distr==4?_=>Jc(_,m.asinh):m.distr==100?_=>m.fwd(_):_=>_;return _=>{let v=x(_),{_min:B,_max:U}=m,V=U-B;return(v-B)/V}}function q(m){let x=k[m];if(x==null){let _=(t.scales||yi)[m]||yi;if(_.from!=null){q(_.from);let v=ht({},k[_.from],_,{key:m});v.valToPct=W(v),k[m]=v}else{x=k[m]=ht({},m==E?lg:Gk,_),x.key=m;let v=x.time,B=x.range,U=tn(B);if((m!=E||n==2&&!v)&&(U&&(B[0]==null||B[1]==null)&&(B={min:B[0]==null?l0:{mode:1,hard:B[0],soft:B[0]},max:B[1]==null?l0:{mode:1,hard:B[1],soft:B[1]}},U=!1),!U&&ff(B))){let V=B;B=(K,J,ne)=>J==null?oa:of(J,ne,V)}x.range=Ce(B||(v?sS:m==E?x.distr==3?iS:x.distr==4?lS:yg:x.distr==3?bg:x.distr==4?wg:aS)),x.auto=Ce(U?!1:x.auto),x.clamp=Ce(x.clamp||Vk),x._min=x._max=null,x.valToPct=W(x)}}}q("x"),q("y"),n==1&&b.forEach(m=>{q(m.scale)}),A.forEach(m=>{q(m.scale)});for(let m in t.scales)q(m);let M=k[E],$=M.distr,F,H;M.ori==0?(pr(f,y_),F=s,H=a):(pr(f,b_),F=a,H=s);let z={};for(let m in k){let x=k[m];(x.min!=null||x.max!=null)&&(z[m]={min:x.min,max:x.max},x.min=x.max=null)}let j=t.tzDate||(m=>new Date(_t(m/S))),N=t.fmtDate||bd,Q=S==1?yk(j):_k(j),Z=b0(j,y0(S==1?xk:wk,N)),te=_0(j,w0(Sk,N)),se=[],re=o.legend=ht({},Tk,t.legend),G=o.cursor=ht({},Rk,{drag:{y:n==2}},t.cursor),R=re.show,C=G.show,Y=re.markers;re.idxs=se,Y.width=Ce(Y.width),Y.dash=Ce(Y.dash),Y.stroke=Ce(Y.stroke),Y.fill=Ce(Y.fill);let D,ye,Oe,me=[],xe=[],lr,vr=!1,Ko={};if(re.live){let m=b[1]?b[1].values:null;vr=m!=null,lr=vr?m(o,1,0):{_:0};for(let x in lr)Ko[x]=pd}if(R)if(D=Xr("table",P_,f),Oe=Xr("tbody",null,D),re.mount(o,D),vr){ye=Xr("thead",null,D,Oe);let m=Xr("tr",null,ye);Xr("th",null,m);for(var Ms in lr)Xr("th",Xh,m).textContent=Ms}else pr(D,B_),re.live&&pr(D,O_);let Ls={show:!0},ri={show:!1};function Ml(m,x){if(x==0&&(vr||!re.live||n==2))return oa;let _=[],v=Xr("tr",R_,Oe,Oe.childNodes[x]);pr(v,m.class),m.show||pr(v,Jn);let B=Xr("th",null,v);if(Y.show){let K=Br(M_,B);if(x>0){let J=Y.width(o,x);J&&(K.style.border=J+"px "+Y.dash(o,x)+" "+Y.stroke(o,x)),K.style.background=Y.fill(o,x)}}let U=Br(Xh,B);m.label instanceof HTMLElement?U.appendChild(m.label):U.textContent=m.label,x>0&&(Y.show||(U.style.color=m.width>0?Y.stroke(o,x):Y.fill(o,x)),zt("click",B,K=>{if(G._lock)return;qn(K);let J=b.indexOf(m);if((K.ctrlKey||K.metaKey)!=re.isolate){let ne=b.some((ae,fe)=>fe>0&&fe!=J&&ae.show);b.forEach((ae,fe)=>{fe>0&&ao(fe,ne?fe==J?Ls:ri:Ls,!0,mt.setSeries)})}else ao(J,{show:!m.show},!0,mt.setSeries)},!1),Ds&&zt(Qh,B,K=>{G._lock||(qn(K),ao(b.indexOf(m),Ys,!0,mt.setSeries))},!1));for(var V in lr){let K=Xr("td",L_,v);K.textContent="--",_.push(K)}return[v,_]}let In=new Map;function zt(m,x,_,v=!0){let B=In.get(x)||{},U=G.bind[m](o,x,_,v);U&&(Qn(m,x,B[m]=U),In.set(x,B))}function Us(m,x,_){let v=In.get(x)||{};for(let B in v)(m==null||B==m)&&(sd(B,x,v[B]),delete v[B]);m==null&&In.delete(x)}let Co=0,Fn=0,_e=0,ie=0,Je=0,bt=0,Is=Je,Dn=bt,no=_e,Nn=ie,fr=0,Ar=0,tr=0,Wr=0;o.bbox={};let hc=!1,Ll=!1,Fs=!1,Hn=!1,Ul=!1,Tr=!1;function gc(m,x,_){(_||m!=o.width||x!=o.height)&&zm(m,x),$s(!1),Fs=!0,Ll=!0,Ws()}function zm(m,x){o.width=Co=_e=m,o.height=Fn=ie=x,Je=bt=0,L2(),U2();let _=o.bbox;fr=_.left=Yn(Je*Ne,.5),Ar=_.top=Yn(bt*Ne,.5),tr=_.width=Yn(_e*Ne,.5),Wr=_.height=Yn(ie*Ne,.5)}let B2=3;function R2(){let m=!1,x=0;for(;!m;){x++;let _=W2(x),v=V2(x);m=x==B2||_&&v,m||(zm(o.width,o.height),Ll=!0)}}function M2({width:m,height:x}){gc(m,x)}o.setSize=M2;function L2(){let m=!1,x=!1,_=!1,v=!1;A.forEach((B,U)=>{if(B.show&&B._show){let{side:V,_size:K}=B,J=V%2,ne=B.label!=null?B.labelSize:0,ae=K+ne;ae>0&&(J?(_e-=ae,V==3?(Je+=ae,v=!0):_=!0):(ie-=ae,V==0?(bt+=ae,m=!0):x=!0))}}),jn[0]=m,jn[1]=_,jn[2]=x,jn[3]=v,_e-=Xo[1]+Xo[3],Je+=Xo[3],ie-=Xo[2]+Xo[0],bt+=Xo[0]}function U2(){let m=Je+_e,x=bt+ie,_=Je,v=bt;function B(U,V){switch(U){case 1:return m+=V,m-V;case 2:return x+=V,x-V;case 3:return _-=V,_+V;case 0:return v-=V,v+V}}A.forEach((U,V)=>{if(U.show&&U._show){let K=U.side;U._pos=B(K,U._size),U.label!=null&&(U._lpos=B(K,U.labelSize))}})}if(G.dataIdx==null){let m=G.hover,x=m.skip=new Set(m.skip??[]);x.add(void 0);let _=m.prox=Ce(m.prox),v=m.bias??=0;G.dataIdx=(B,U,V,K)=>{if(U==0)return V;let J=V,ne=_(B,U,V,K)??Xe,ae=ne>=0&&ne<Xe,fe=M.ori==0?_e:ie,be=G.left,Fe=e[0],Me=e[U];if(x.has(Me[V])){J=null;let Te=null,ge=null,de;if(v==0||v==-1)for(de=V;Te==null&&de-- >0;)x.has(Me[de])||(Te=de);if(v==0||v==1)for(de=V;ge==null&&de++<Me.length;)x.has(Me[de])||(ge=de);if(Te!=null||ge!=null)if(ae){let tt=Te==null?-1/0:F(Fe[Te],M,fe,0),ft=ge==null?1/0:F(Fe[ge],M,fe,0),Rt=be-tt,ze=ft-be;Rt<=ze?Rt<=ne&&(J=Te):ze<=ne&&(J=ge)}else J=ge==null?Te:Te==null?ge:V-Te<=ge-V?Te:ge}else ae&&kt(be-F(Fe[V],M,fe,0))>ne&&(J=null);return J}}let qn=m=>{G.event=m};G.idxs=se,G._lock=!1;let qt=G.points;qt.show=Ce(qt.show),qt.size=Ce(qt.size),qt.stroke=Ce(qt.stroke),qt.width=Ce(qt.width),qt.fill=Ce(qt.fill);let so=o.focus=ht({},t.focus||{alpha:.3},G.focus),Ds=so.prox>=0,Ns=Ds&&qt.one,Er=[],Hs=[],qs=[];function Km(m,x){let _=qt.show(o,x);if(_ instanceof HTMLElement)return pr(_,C_),pr(_,m.class),uo(_,-10,-10,_e,ie),g.insertBefore(_,Er[x]),_}function Xm(m,x){if(n==1||x>0){let _=n==1&&k[m.scale].time,v=m.value;m.value=_?m0(v)?_0(j,w0(v,N)):v||te:v||jk,m.label=m.label||(_?Lk:Mk)}if(Ns||x>0){m.width=m.width==null?1:m.width,m.paths=m.paths||rS||G_,m.fillTo=Ce(m.fillTo||zk),m.pxAlign=+Ue(m.pxAlign,w),m.pxRound=O0(m.pxAlign),m.stroke=Ce(m.stroke||null),m.fill=Ce(m.fill||null),m._stroke=m._fill=m._paths=m._focus=null;let _=$k(Zt(1,m.width),1),v=m.points=ht({},{size:_,width:Zt(1,_*.2),stroke:m.stroke,space:_*2,paths:oS,_stroke:null,_fill:null},m.points);v.show=Ce(v.show),v.filter=Ce(v.filter),v.fill=Ce(v.fill),v.stroke=Ce(v.stroke),v.paths=Ce(v.paths),v.pxAlign=m.pxAlign}if(R){let _=Ml(m,x);me.splice(x,0,_[0]),xe.splice(x,0,_[1]),re.values.push(null)}if(C){se.splice(x,0,null);let _=null;Ns?x==0&&(_=Km(m,x)):x>0&&(_=Km(m,x)),Er.splice(x,0,_),Hs.splice(x,0,0),qs.splice(x,0,0)}Bt("addSeries",x)}function I2(m,x){x=x??b.length,m=n==1?cd(m,x,S0,C0):cd(m,x,{},E0),b.splice(x,0,m),Xm(b[x],x)}o.addSeries=I2;function F2(m){if(b.splice(m,1),R){re.values.splice(m,1),xe.splice(m,1);let x=me.splice(m,1)[0];Us(null,x.firstChild),x.remove()}C&&(se.splice(m,1),Er.splice(m,1)[0].remove(),Hs.splice(m,1),qs.splice(m,1)),Bt("delSeries",m)}o.delSeries=F2;let jn=[!1,!1,!1,!1];function D2(m,x){if(m._show=m.show,m.show){let _=m.side%2,v=k[m.scale];v==null&&(m.scale=_?b[1].scale:E,v=k[m.scale]);let B=v.time;m.size=Ce(m.size),m.space=Ce(m.space),m.rotate=Ce(m.rotate),tn(m.incrs)&&m.incrs.forEach(V=>{!rn.has(V)&&rn.set(V,$0(V))}),m.incrs=Ce(m.incrs||(v.distr==2?mk:B?S==1?gk:bk:Zn)),m.splits=Ce(m.splits||(B&&v.distr==1?Q:v.distr==3?id:v.distr==4?Fk:Ik)),m.stroke=Ce(m.stroke),m.grid.stroke=Ce(m.grid.stroke),m.ticks.stroke=Ce(m.ticks.stroke),m.border.stroke=Ce(m.border.stroke);let U=m.values;m.values=tn(U)&&!tn(U[0])?Ce(U):B?tn(U)?b0(j,y0(U,N)):m0(U)?kk(j,U):U||Z:U||Uk,m.filter=Ce(m.filter||(v.distr>=3&&v.log==10?Hk:v.distr==3&&v.log==2?qk:q0)),m.font=L0(m.font),m.labelFont=L0(m.labelFont),m._size=m.size(o,null,x,0),m._space=m._rotate=m._incrs=m._found=m._splits=m._values=null,m._size>0&&(jn[x]=!0,m._el=Br(v_,p))}}function oi(m,x,_,v){let[B,U,V,K]=_,J=x%2,ne=0;return J==0&&(K||U)&&(ne=x==0&&!B||x==2&&!V?_t(k0.size/3):0),J==1&&(B||V)&&(ne=x==1&&!U||x==3&&!K?_t(A0.size/2):0),ne}let Ym=o.padding=(t.padding||[oi,oi,oi,oi]).map(m=>Ce(Ue(m,oi))),Xo=o._padding=Ym.map((m,x)=>m(o,x,jn,0)),Ft,Et=null,Ct=null,Il=n==1?b[0].idxs:null,Vr=null,ni=!1;function Zm(m,x){if(e=m??[],o.data=o._data=e,n==2){Ft=0;for(let _=1;_<b.length;_++)Ft+=e[_][0].length}else{e.length==0&&(o.data=o._data=e=[[]]),Vr=e[0],Ft=Vr.length;let _=e;if($==2){_=e.slice();let v=_[0]=Array(Ft);for(let B=0;B<Ft;B++)v[B]=B}o._data=e=_}if($s(!0),Bt("setData"),$==2&&(Fs=!0),x!==!1){let _=M;_.auto(o,ni)?xc():Zo(E,_.min,_.max),Hn=Hn||G.left>=0,Tr=!0,Ws()}}o.setData=Zm;function xc(){ni=!0;let m,x;n==1&&(Ft>0?(Et=Il[0]=0,Ct=Il[1]=Ft-1,m=e[0][Et],x=e[0][Ct],$==2?(m=Et,x=Ct):m==x&&($==3?[m,x]=af(m,m,M.log,!1):$==4?[m,x]=hd(m,m,M.log,!1):M.time?x=m+_t(86400/S):[m,x]=of(m,x,gd,!0))):(Et=Il[0]=m=null,Ct=Il[1]=x=null)),Zo(E,m,x)}let Fl,js,yc,bc,wc,_c,kc,Sc,vc,rr;function Jm(m,x,_,v,B,U){m??=Zh,_??=yd,v??="butt",B??=Zh,U??="round",m!=Fl&&(u.strokeStyle=Fl=m),B!=js&&(u.fillStyle=js=B),x!=yc&&(u.lineWidth=yc=x),U!=wc&&(u.lineJoin=wc=U),v!=_c&&(u.lineCap=_c=v),_!=bc&&u.setLineDash(bc=_)}function Qm(m,x,_,v){x!=js&&(u.fillStyle=js=x),m!=kc&&(u.font=kc=m),_!=Sc&&(u.textAlign=Sc=_),v!=vc&&(u.textBaseline=vc=v)}function Ac(m,x,_,v,B=0){if(v.length>0&&m.auto(o,ni)&&(x==null||x.min==null)){let U=Ue(Et,0),V=Ue(Ct,v.length-1),K=_.min==null?H_(v,U,V,B,m.distr==3):[_.min,_.max];m.min=Zr(m.min,_.min=K[0]),m.max=Zt(m.max,_.max=K[1])}}let eh={min:null,max:null};function N2(){for(let v in k){let B=k[v];z[v]==null&&(B.min==null||z[E]!=null&&B.auto(o,ni))&&(z[v]=eh)}for(let v in k){let B=k[v];z[v]==null&&B.from!=null&&z[B.from]!=null&&(z[v]=eh)}z[E]!=null&&$s(!0);let m={};for(let v in z){let B=z[v];if(B!=null){let U=m[v]=na(k[v],X_);if(B.min!=null)ht(U,B);else if(v!=E||n==2)if(Ft==0&&U.from==null){let V=U.range(o,null,null,v);U.min=V[0],U.max=V[1]}else U.min=Xe,U.max=-Xe}}if(Ft>0){b.forEach((v,B)=>{if(n==1){let U=v.scale,V=z[U];if(V==null)return;let K=m[U];if(B==0){let J=K.range(o,K.min,K.max,U);K.min=J[0],K.max=J[1],Et=Yr(K.min,e[0]),Ct=Yr(K.max,e[0]),Ct-Et>1&&(e[0][Et]<K.min&&Et++,e[0][Ct]>K.max&&Ct--),v.min=Vr[Et],v.max=Vr[Ct]}else v.show&&v.auto&&Ac(K,V,v,e[B],v.sorted);v.idxs[0]=Et,v.idxs[1]=Ct}else if(B>0&&v.show&&v.auto){let[U,V]=v.facets,K=U.scale,J=V.scale,[ne,ae]=e[B],fe=m[K],be=m[J];fe!=null&&Ac(fe,z[K],U,ne,U.sorted),be!=null&&Ac(be,z[J],V,ae,V.sorted),v.min=V.min,v.max=V.max}});for(let v in m){let B=m[v],U=z[v];if(B.from==null&&(U==null||U.min==null)){let V=B.range(o,B.min==Xe?null:B.min,B.max==-Xe?null:B.max,v);B.min=V[0],B.max=V[1]}}}for(let v in m){let B=m[v];if(B.from!=null){let U=m[B.from];if(U.min==null)B.min=B.max=null;else{let V=B.range(o,U.min,U.max,v);B.min=V[0],B.max=V[1]}}}let x={},_=!1;for(let v in m){let B=m[v],U=k[v];if(U.min!=B.min||U.max!=B.max){U.min=B.min,U.max=B.max;let V=U.distr;U._min=V==3?Bo(U.min):V==4?Jc(U.min,U.asinh):V==100?U.fwd(U.min):U.min,U._max=V==3?Bo(U.max):V==4?Jc(U.max,U.asinh):V==100?U.fwd(U.max):U.max,x[v]=_=!0}}if(_){b.forEach((v,B)=>{n==2?B>0&&x.y&&(v._paths=null):x[v.scale]&&(v._paths=null)});for(let v in x)Fs=!0,Bt("setScale",v);C&&G.left>=0&&(Hn=Tr=!0)}for(let v in z)z[v]=null}function H2(m){let x=ad(Et-1,0,Ft-1),_=ad(Ct+1,0,Ft-1);for(;m[x]==null&&x>0;)x--;for(;m[_]==null&&_<Ft-1;)_++;return[x,_]}function q2(){if(Ft>0){let m=b.some(x=>x._focus)&&rr!=so.alpha;m&&(u.globalAlpha=rr=so.alpha),b.forEach((x,_)=>{if(_>0&&x.show&&(th(_,!1),th(_,!0),x._paths==null)){let v=rr;rr!=x.alpha&&(u.globalAlpha=rr=x.alpha);let B=n==2?[0,e[_][0].length-1]:H2(e[_]);x._paths=x.paths(o,_,B[0],B[1]),rr!=v&&(u.globalAlpha=rr=v)}}),b.forEach((x,_)=>{if(_>0&&x.show){let v=rr;rr!=x.alpha&&(u.globalAlpha=rr=x.alpha),x._paths!=null&&rh(_,!1);{let B=x._paths!=null?x._paths.gaps:null,U=x.points.show(o,_,Et,Ct,B),V=x.points.filter(o,_,U,B);(U||V)&&(x.points._paths=x.points.paths(o,_,Et,Ct,V),rh(_,!0))}rr!=v&&(u.globalAlpha=rr=v),Bt("drawSeries",_)}}),m&&(u.globalAlpha=rr=1)}}function th(m,x){let _=x?b[m].points:b[m];_._stroke=_.stroke(o,m),_._fill=_.fill(o,m)}function rh(m,x){let _=x?b[m].points:b[m],{stroke:v,fill:B,clip:U,flags:V,_stroke:K=_._stroke,_fill:J=_._fill,_width:ne=_.width}=_._paths;ne=Ye(ne*Ne,3);let ae=null,fe=ne%2/2;x&&J==null&&(J=ne>0?"#fff":K);let be=_.pxAlign==1&&fe>0;if(be&&u.translate(fe,fe),!x){let Fe=fr-ne/2,Me=Ar-ne/2,Te=tr+ne,ge=Wr+ne;ae=new Path2D,ae.rect(Fe,Me,Te,ge)}x?Tc(K,ne,_.dash,_.cap,J,v,B,V,U):j2(m,K,ne,_.dash,_.cap,J,v,B,V,ae,U),be&&u.translate(-fe,-fe)}function j2(m,x,_,v,B,U,V,K,J,ne,ae){let fe=!1;J!=0&&T.forEach((be,Fe)=>{if(be.series[0]==m){let Me=b[be.series[1]],Te=e[be.series[1]],ge=(Me._paths||yi).band;tn(ge)&&(ge=be.dir==1?ge[0]:ge[1]);let de,tt=null;Me.show&&ge&&j_(Te,Et,Ct)?(tt=be.fill(o,Fe)||U,de=Me._paths.clip):ge=null,Tc(x,_,v,B,tt,V,K,J,ne,ae,de,ge),fe=!0}}),fe||Tc(x,_,v,B,U,V,K,J,ne,ae)}let oh=sa|fd;function Tc(m,x,_,v,B,U,V,K,J,ne,ae,fe){Jm(m,x,_,v,B),(J||ne||fe)&&(u.save(),J&&u.clip(J),ne&&u.clip(ne)),fe?(K&oh)==oh?(u.clip(fe),ae&&u.clip(ae),Nl(B,V),Dl(m,U,x)):K&fd?(Nl(B,V),u.clip(fe),Dl(m,U,x)):K&sa&&(u.save(),u.clip(fe),ae&&u.clip(ae),Nl(B,V),u.restore(),Dl(m,U,x)):(Nl(B,V),Dl(m,U,x)),(J||ne||fe)&&u.restore()}function Dl(m,x,_){_>0&&(x instanceof Map?x.forEach((v,B)=>{u.strokeStyle=Fl=B,u.stroke(v)}):x!=null&&m&&u.stroke(x))}function Nl(m,x){x instanceof Map?x.forEach((_,v)=>{u.fillStyle=js=v,u.fill(_)}):x!=null&&m&&u.fill(x)}function $2(m,x,_,v){let B=A[m],U;if(v<=0)U=[0,0];else{let V=B._space=B.space(o,m,x,_,v),K=B._incrs=B.incrs(o,m,x,_,v,V);U=fS(x,_,K,v,V)}return B._found=U}function Ec(m,x,_,v,B,U,V,K,J,ne){let ae=V%2/2;w==1&&u.translate(ae,ae),Jm(K,V,J,ne,K),u.beginPath();let fe,be,Fe,Me,Te=B+(v==0||v==3?-U:U);_==0?(be=B,Me=Te):(fe=B,Fe=Te);for(let ge=0;ge<m.length;ge++)x[ge]!=null&&(_==0?fe=Fe=m[ge]:be=Me=m[ge],u.moveTo(fe,be),u.lineTo(Fe,Me));u.stroke(),w==1&&u.translate(-ae,-ae)}function W2(m){let x=!0;return A.forEach((_,v)=>{if(!_.show)return;let B=k[_.scale];if(B.min==null){_._show&&(x=!1,_._show=!1,$s(!1));return}else _._show||(x=!1,_._show=!0,$s(!1));let U=_.side,V=U%2,{min:K,max:J}=B,[ne,ae]=$2(v,K,J,V==0?_e:ie);if(ae==0)return;let fe=B.distr==2,be=_._splits=_.splits(o,v,K,J,ne,ae,fe),Fe=B.distr==2?be.map(de=>Vr[de]):be,Me=B.distr==2?Vr[be[1]]-Vr[be[0]]:ne,Te=_._values=_.values(o,_.filter(o,Fe,v,ae,Me),v,ae,Me);_._rotate=U==2?_.rotate(o,Te,v,ae):0;let ge=_._size;_._size=Rr(_.size(o,Te,v,m)),ge!=null&&_._size!=ge&&(x=!1)}),x}function V2(m){let x=!0;return Ym.forEach((_,v)=>{let B=_(o,v,jn,m);B!=Xo[v]&&(x=!1),Xo[v]=B}),x}function G2(){for(let m=0;m<A.length;m++){let x=A[m];if(!x.show||!x._show)continue;let _=x.side,v=_%2,B,U,V=x.stroke(o,m),K=_==0||_==3?-1:1,[J,ne]=x._found;if(x.label!=null){let Xt=x.labelGap*K,dr=_t((x._lpos+Xt)*Ne);Qm(x.labelFont[0],V,"center",_==2?"top":Yh),u.save(),v==1?(B=U=0,u.translate(dr,_t(Ar+Wr/2)),u.rotate((_==3?-tf:tf)/2)):(B=_t(fr+tr/2),U=dr);let Vn=N0(x.label)?x.label(o,m,J,ne):x.label;u.fillText(Vn,B,U),u.restore()}if(ne==0)continue;let ae=k[x.scale],fe=v==0?tr:Wr,be=v==0?fr:Ar,Fe=x._splits,Me=ae.distr==2?Fe.map(Xt=>Vr[Xt]):Fe,Te=ae.distr==2?Vr[Fe[1]]-Vr[Fe[0]]:J,ge=x.ticks,de=x.border,tt=ge.show?ge.size:0,ft=_t(tt*Ne),Rt=_t((x.alignTo==2?x._size-tt-x.gap:x.gap)*Ne),ze=x._rotate*-tf/180,ut=y(x._pos*Ne),ur=(ft+Rt)*K,Kt=ut+ur;U=v==0?Kt:0,B=v==1?Kt:0;let Cr=x.font[0],Gr=x.align==1?Qs:x.align==2?Xc:ze>0?Qs:ze<0?Xc:v==0?"center":_==3?Xc:Qs,lo=ze||v==1?"middle":_==2?"top":Yh;Qm(Cr,V,Gr,lo);let cr=x.font[1]*x.lineGap,Pr=Fe.map(Xt=>y(i(Xt,ae,fe,be))),zr=x._values;for(let Xt=0;Xt<zr.length;Xt++){let dr=zr[Xt];if(dr!=null){v==0?B=Pr[Xt]:U=Pr[Xt],dr=""+dr;let Vn=dr.indexOf(`
`)==-1?[dr]:dr.split(/\n/gm);for(let Yt=0;Yt<Vn.length;Yt++){let kh=Vn[Yt];ze?(u.save(),u.translate(B,U+Yt*cr),u.rotate(ze),u.fillText(kh,0,0),u.restore()):u.fillText(kh,B,U+Yt*cr)}}}ge.show&&Ec(Pr,ge.filter(o,Me,m,ne,Te),v,_,ut,ft,Ye(ge.width*Ne,3),ge.stroke(o,m),ge.dash,ge.cap);let fo=x.grid;fo.show&&Ec(Pr,fo.filter(o,Me,m,ne,Te),v,v==0?2:1,v==0?Ar:fr,v==0?Wr:tr,Ye(fo.width*Ne,3),fo.stroke(o,m),fo.dash,fo.cap),de.show&&Ec([ut],[1],v==0?1:0,v==0?1:2,v==1?Ar:fr,v==1?Wr:tr,Ye(de.width*Ne,3),de.stroke(o,m),de.dash,de.cap)}Bt("drawAxes")}function $s(m){b.forEach((x,_)=>{_>0&&(x._paths=null,m&&(n==1?(x.min=null,x.max=null):x.facets.forEach(v=>{v.min=null,v.max=null})))})}let Hl=!1,Cc=!1,si=[];function z2(){Cc=!1;for(let m=0;m<si.length;m++)Bt(...si[m]);si.length=0}function Ws(){Hl||(rk(nh),Hl=!0)}function K2(m,x=!1){Hl=!0,Cc=x,m(o),nh(),x&&si.length>0&&queueMicrotask(z2)}o.batch=K2;function nh(){if(hc&&(N2(),hc=!1),Fs&&(R2(),Fs=!1),Ll){if(rt(d,Qs,Je),rt(d,"top",bt),rt(d,mi,_e),rt(d,hi,ie),rt(g,Qs,Je),rt(g,"top",bt),rt(g,mi,_e),rt(g,hi,ie),rt(p,mi,Co),rt(p,hi,Fn),c.width=_t(Co*Ne),c.height=_t(Fn*Ne),A.forEach(({_el:m,_show:x,_size:_,_pos:v,side:B})=>{if(m!=null)if(x){let U=B===3||B===0?_:0,V=B%2==1;rt(m,V?"left":"top",v-U),rt(m,V?"width":"height",_),rt(m,V?"top":"left",V?bt:Je),rt(m,V?"height":"width",V?ie:_e),nd(m,Jn)}else pr(m,Jn)}),Fl=js=yc=wc=_c=kc=Sc=vc=bc=null,rr=1,li(!0),Je!=Is||bt!=Dn||_e!=no||ie!=Nn){$s(!1);let m=_e/no,x=ie/Nn;if(C&&!Hn&&G.left>=0){G.left*=m,G.top*=x,Vs&&uo(Vs,_t(G.left),0,_e,ie),Gs&&uo(Gs,0,_t(G.top),_e,ie);for(let _=0;_<Er.length;_++){let v=Er[_];v!=null&&(Hs[_]*=m,qs[_]*=x,uo(v,Rr(Hs[_]),Rr(qs[_]),_e,ie))}}if(et.show&&!Ul&&et.left>=0&&et.width>0){et.left*=m,et.width*=m,et.top*=x,et.height*=x;for(let _ in Lc)rt(Xs,_,et[_])}Is=Je,Dn=bt,no=_e,Nn=ie}Bt("setSize"),Ll=!1}Co>0&&Fn>0&&(u.clearRect(0,0,c.width,c.height),Bt("drawClear"),P.forEach(m=>m()),Bt("draw")),et.show&&Ul&&(ql(et),Ul=!1),C&&Hn&&(Wn(null,!0,!1),Hn=!1),re.show&&re.live&&Tr&&(Rc(),Tr=!1),l||(l=!0,o.status=1,Bt("ready")),ni=!1,Hl=!1}o.redraw=(m,x)=>{Fs=x||!1,m!==!1?Zo(E,M.min,M.max):Ws()};function Pc(m,x){let _=k[m];if(_.from==null){if(Ft==0){let v=_.range(o,x.min,x.max,m);x.min=v[0],x.max=v[1]}if(x.min>x.max){let v=x.min;x.min=x.max,x.max=v}if(Ft>1&&x.min!=null&&x.max!=null&&x.max-x.min<1e-16)return;m==E&&_.distr==2&&Ft>0&&(x.min=Yr(x.min,e[0]),x.max=Yr(x.max,e[0]),x.min==x.max&&x.max++),z[m]=x,hc=!0,Ws()}}o.setScale=Pc;let Oc,Bc,Vs,Gs,sh,ah,zs,Ks,ih,lh,Qe,nt,Yo=!1,Dt=G.drag,Pt=Dt.x,Ot=Dt.y;C&&(G.x&&(Oc=Br(T_,g)),G.y&&(Bc=Br(E_,g)),M.ori==0?(Vs=Oc,Gs=Bc):(Vs=Bc,Gs=Oc),Qe=G.left,nt=G.top);let et=o.select=ht({show:!0,over:!0,left:0,width:0,top:0,height:0},t.select),Xs=et.show?Br(A_,et.over?g:d):null;function ql(m,x){if(et.show){for(let _ in m)et[_]=m[_],_ in Lc&&rt(Xs,_,m[_]);x!==!1&&Bt("setSelect")}}o.setSelect=ql;function X2(m){if(b[m].show)R&&nd(me[m],Jn);else if(R&&pr(me[m],Jn),C){let _=Ns?Er[0]:Er[m];_!=null&&uo(_,-10,-10,_e,ie)}}function Zo(m,x,_){Pc(m,{min:x,max:_})}function ao(m,x,_,v){x.focus!=null&&e_(m),x.show!=null&&b.forEach((B,U)=>{U>0&&(m==U||m==null)&&(B.show=x.show,X2(U),n==2?(Zo(B.facets[0].scale,null,null),Zo(B.facets[1].scale,null,null)):Zo(B.scale,null,null),Ws())}),_!==!1&&Bt("setSeries",m,x),v&&fi("setSeries",o,m,x)}o.setSeries=ao;function Y2(m,x){ht(T[m],x)}function Z2(m,x){m.fill=Ce(m.fill||null),m.dir=Ue(m.dir,-1),x=x??T.length,T.splice(x,0,m)}function J2(m){m==null?T.length=0:T.splice(m,1)}o.addBand=Z2,o.setBand=Y2,o.delBand=J2;function Q2(m,x){b[m].alpha=x,C&&Er[m]!=null&&(Er[m].style.opacity=x),R&&me[m]&&(me[m].style.opacity=x)}let Po,Jo,$n,Ys={focus:!0};function e_(m){if(m!=$n){let x=m==null,_=so.alpha!=1;b.forEach((v,B)=>{if(n==1||B>0){let U=x||B==0||B==m;v._focus=x?null:U,_&&Q2(B,U?1:so.alpha)}}),$n=m,_&&Ws()}}R&&Ds&&zt(e0,D,m=>{G._lock||(qn(m),$n!=null&&ao(null,Ys,!0,mt.setSeries))});function io(m,x,_){let v=k[x];_&&(m=m/Ne-(v.ori==1?bt:Je));let B=_e;v.ori==1&&(B=ie,m=B-m),v.dir==-1&&(m=B-m);let U=v._min,V=v._max,K=m/B,J=U+(V-U)*K,ne=v.distr;return ne==3?ra(10,J):ne==4?W_(J,v.asinh):ne==100?v.bwd(J):J}function t_(m,x){let _=io(m,E,x);return Yr(_,e[0],Et,Ct)}o.valToIdx=m=>Yr(m,e[0]),o.posToIdx=t_,o.posToVal=io,o.valToPos=(m,x,_)=>k[x].ori==0?s(m,k[x],_?tr:_e,_?fr:0):a(m,k[x],_?Wr:ie,_?Ar:0),o.setCursor=(m,x,_)=>{Qe=m.left,nt=m.top,Wn(null,x,_)};function fh(m,x){rt(Xs,Qs,et.left=m),rt(Xs,mi,et.width=x)}function uh(m,x){rt(Xs,"top",et.top=m),rt(Xs,hi,et.height=x)}let ai=M.ori==0?fh:uh,ii=M.ori==1?fh:uh;function r_(){if(R&&re.live)for(let m=n==2?1:0;m<b.length;m++){if(m==0&&vr)continue;let x=re.values[m],_=0;for(let v in x)xe[m][_++].firstChild.nodeValue=x[v]}}function Rc(m,x){if(m!=null&&(m.idxs?m.idxs.forEach((_,v)=>{se[v]=_}):K_(m.idx)||se.fill(m.idx),re.idx=se[0]),R&&re.live){for(let _=0;_<b.length;_++)(_>0||n==1&&!vr)&&o_(_,se[_]);r_()}Tr=!1,x!==!1&&Bt("setLegend")}o.setLegend=Rc;function o_(m,x){let _=b[m],v=m==0&&$==2?Vr:e[m],B;vr?B=_.values(o,m,x)??Ko:(B=_.value(o,x==null?null:v[x],m,x),B=B==null?Ko:{_:B}),re.values[m]=B}function Wn(m,x,_){ih=Qe,lh=nt,[Qe,nt]=G.move(o,Qe,nt),G.left=Qe,G.top=nt,C&&(Vs&&uo(Vs,_t(Qe),0,_e,ie),Gs&&uo(Gs,0,_t(nt),_e,ie));let v,B=Et>Ct;Po=Xe,Jo=null;let U=M.ori==0?_e:ie,V=M.ori==1?_e:ie;if(Qe<0||Ft==0||B){v=G.idx=null;for(let K=0;K<b.length;K++){let J=Er[K];J!=null&&uo(J,-10,-10,_e,ie)}Ds&&ao(null,Ys,!0,m==null&&mt.setSeries),re.live&&(se.fill(v),Tr=!0)}else{let K,J,ne;n==1&&(K=M.ori==0?Qe:nt,J=io(K,E),v=G.idx=Yr(J,e[0],Et,Ct),ne=F(e[0][v],M,U,0));let ae=-10,fe=-10,be=0,Fe=0,Me=!0,Te="",ge="";for(let de=n==2?1:0;de<b.length;de++){let tt=b[de],ft=se[de],Rt=ft==null?null:n==1?e[de][ft]:e[de][1][ft],ze=G.dataIdx(o,de,v,J),ut=ze==null?null:n==1?e[de][ze]:e[de][1][ze];if(Tr=Tr||ut!=Rt||ze!=ft,se[de]=ze,de>0&&tt.show){let ur=ze==null?-10:ze==v?ne:F(n==1?e[0][ze]:e[de][0][ze],M,U,0),Kt=ut==null?-10:H(ut,n==1?k[tt.scale]:k[tt.facets[1].scale],V,0);if(Ds&&ut!=null){let Cr=M.ori==1?Qe:nt,Gr=kt(so.dist(o,de,ze,Kt,Cr));if(Gr<Po){let lo=so.bias;if(lo!=0){let cr=io(Cr,tt.scale),Pr=ut>=0?1:-1,zr=cr>=0?1:-1;zr==Pr&&(zr==1?lo==1?ut>=cr:ut<=cr:lo==1?ut<=cr:ut>=cr)&&(Po=Gr,Jo=de)}else Po=Gr,Jo=de}}if(Tr||Ns){let Cr,Gr;M.ori==0?(Cr=ur,Gr=Kt):(Cr=Kt,Gr=ur);let lo,cr,Pr,zr,fo,Xt,dr=!0,Vn=qt.bbox;if(Vn!=null){dr=!1;let Yt=Vn(o,de);Pr=Yt.left,zr=Yt.top,lo=Yt.width,cr=Yt.height}else Pr=Cr,zr=Gr,lo=cr=qt.size(o,de);if(Xt=qt.fill(o,de),fo=qt.stroke(o,de),Ns)de==Jo&&Po<=so.prox&&(ae=Pr,fe=zr,be=lo,Fe=cr,Me=dr,Te=Xt,ge=fo);else{let Yt=Er[de];Yt!=null&&(Hs[de]=Pr,qs[de]=zr,i0(Yt,lo,cr,dr),s0(Yt,Xt,fo),uo(Yt,Rr(Pr),Rr(zr),_e,ie))}}}}if(Ns){let de=so.prox,tt=$n==null?Po<=de:Po>de||Jo!=$n;if(Tr||tt){let ft=Er[0];ft!=null&&(Hs[0]=ae,qs[0]=fe,i0(ft,be,Fe,Me),s0(ft,Te,ge),uo(ft,Rr(ae),Rr(fe),_e,ie))}}}if(et.show&&Yo)if(m!=null){let[K,J]=mt.scales,[ne,ae]=mt.match,[fe,be]=m.cursor.sync.scales,Fe=m.cursor.drag;if(Pt=Fe._x,Ot=Fe._y,Pt||Ot){let{left:Me,top:Te,width:ge,height:de}=m.select,tt=m.scales[fe].ori,ft=m.posToVal,Rt,ze,ut,ur,Kt,Cr=K!=null&&ne(K,fe),Gr=J!=null&&ae(J,be);Cr&&Pt?(tt==0?(Rt=Me,ze=ge):(Rt=Te,ze=de),ut=k[K],ur=F(ft(Rt,fe),ut,U,0),Kt=F(ft(Rt+ze,fe),ut,U,0),ai(Zr(ur,Kt),kt(Kt-ur))):ai(0,U),Gr&&Ot?(tt==1?(Rt=Me,ze=ge):(Rt=Te,ze=de),ut=k[J],ur=H(ft(Rt,be),ut,V,0),Kt=H(ft(Rt+ze,be),ut,V,0),ii(Zr(ur,Kt),kt(Kt-ur))):ii(0,V)}else Uc()}else{let K=kt(ih-sh),J=kt(lh-ah);if(M.ori==1){let be=K;K=J,J=be}Pt=Dt.x&&K>=Dt.dist,Ot=Dt.y&&J>=Dt.dist;let ne=Dt.uni;ne!=null?Pt&&Ot&&(Pt=K>=ne,Ot=J>=ne,!Pt&&!Ot&&(J>K?Ot=!0:Pt=!0)):Dt.x&&Dt.y&&(Pt||Ot)&&(Pt=Ot=!0);let ae,fe;Pt&&(M.ori==0?(ae=zs,fe=Qe):(ae=Ks,fe=nt),ai(Zr(ae,fe),kt(fe-ae)),Ot||ii(0,V)),Ot&&(M.ori==1?(ae=zs,fe=Qe):(ae=Ks,fe=nt),ii(Zr(ae,fe),kt(fe-ae)),Pt||ai(0,U)),!Pt&&!Ot&&(ai(0,0),ii(0,0))}if(Dt._x=Pt,Dt._y=Ot,m==null){if(_){if(_h!=null){let[K,J]=mt.scales;mt.values[0]=K!=null?io(M.ori==0?Qe:nt,K):null,mt.values[1]=J!=null?io(M.ori==1?Qe:nt,J):null}fi(Yc,o,Qe,nt,_e,ie,v)}if(Ds){let K=_&&mt.setSeries,J=so.prox;$n==null?Po<=J&&ao(Jo,Ys,!0,K):Po>J?ao(null,Ys,!0,K):Jo!=$n&&ao(Jo,Ys,!0,K)}}Tr&&(re.idx=v,Rc()),x!==!1&&Bt("setCursor")}let Qo=null;Object.defineProperty(o,"rect",{get(){return Qo==null&&li(!1),Qo}});function li(m=!1){m?Qo=null:(Qo=g.getBoundingClientRect(),Bt("syncRect",Qo))}function ch(m,x,_,v,B,U,V){G._lock||Yo&&m!=null&&m.movementX==0&&m.movementY==0||(Mc(m,x,_,v,B,U,V,!1,m!=null),m!=null?Wn(null,!0,!0):Wn(x,!0,!1))}function Mc(m,x,_,v,B,U,V,K,J){if(Qo==null&&li(!1),qn(m),m!=null)_=m.clientX-Qo.left,v=m.clientY-Qo.top;else{if(_<0||v<0){Qe=-10,nt=-10;return}let[ne,ae]=mt.scales,fe=x.cursor.sync,[be,Fe]=fe.values,[Me,Te]=fe.scales,[ge,de]=mt.match,tt=x.axes[0].side%2==1,ft=M.ori==0?_e:ie,Rt=M.ori==1?_e:ie,ze=tt?U:B,ut=tt?B:U,ur=tt?v:_,Kt=tt?_:v;if(Me!=null?_=ge(ne,Me)?i(be,k[ne],ft,0):-10:_=ft*(ur/ze),Te!=null?v=de(ae,Te)?i(Fe,k[ae],Rt,0):-10:v=Rt*(Kt/ut),M.ori==1){let Cr=_;_=v,v=Cr}}J&&(x==null||x.cursor.event.type==Yc)&&((_<=1||_>=_e-1)&&(_=Yn(_,_e)),(v<=1||v>=ie-1)&&(v=Yn(v,ie))),K?(sh=_,ah=v,[zs,Ks]=G.move(o,_,v)):(Qe=_,nt=v)}let Lc={width:0,height:0,left:0,top:0};function Uc(){ql(Lc,!1)}let dh,ph,mh,hh;function gh(m,x,_,v,B,U,V){Yo=!0,Pt=Ot=Dt._x=Dt._y=!1,Mc(m,x,_,v,B,U,V,!0,!1),m!=null&&(zt(Zc,rd,xh,!1),fi(Jh,o,zs,Ks,_e,ie,null));let{left:K,top:J,width:ne,height:ae}=et;dh=K,ph=J,mh=ne,hh=ae}function xh(m,x,_,v,B,U,V){Yo=Dt._x=Dt._y=!1,Mc(m,x,_,v,B,U,V,!1,!0);let{left:K,top:J,width:ne,height:ae}=et,fe=ne>0||ae>0,be=dh!=K||ph!=J||mh!=ne||hh!=ae;if(fe&&be&&ql(et),Dt.setScale&&fe&&be){let Fe=K,Me=ne,Te=J,ge=ae;if(M.ori==1&&(Fe=J,Me=ae,Te=K,ge=ne),Pt&&Zo(E,io(Fe,E),io(Fe+Me,E)),Ot)for(let de in k){let tt=k[de];de!=E&&tt.from==null&&tt.min!=Xe&&Zo(de,io(Te+ge,de),io(Te,de))}Uc()}else G.lock&&(G._lock=!G._lock,Wn(x,!0,m!=null));m!=null&&(Us(Zc,rd),fi(Zc,o,Qe,nt,_e,ie,null))}function n_(m,x,_,v,B,U,V){if(G._lock)return;qn(m);let K=Yo;if(Yo){let J=!0,ne=!0,ae=10,fe,be;M.ori==0?(fe=Pt,be=Ot):(fe=Ot,be=Pt),fe&&be&&(J=Qe<=ae||Qe>=_e-ae,ne=nt<=ae||nt>=ie-ae),fe&&J&&(Qe=Qe<zs?0:_e),be&&ne&&(nt=nt<Ks?0:ie),Wn(null,!0,!0),Yo=!1}Qe=-10,nt=-10,se.fill(null),Wn(null,!0,!0),K&&(Yo=K)}function yh(m,x,_,v,B,U,V){G._lock||(qn(m),xc(),Uc(),m!=null&&fi(t0,o,Qe,nt,_e,ie,null))}function bh(){A.forEach(uS),gc(o.width,o.height,!0)}Qn(rf,ta,bh);let Zs={};Zs.mousedown=gh,Zs.mousemove=ch,Zs.mouseup=xh,Zs.dblclick=yh,Zs.setSeries=(m,x,_,v)=>{let B=mt.match[2];_=B(o,x,_),_!=-1&&ao(_,v,!0,!1)},C&&(zt(Jh,g,gh),zt(Yc,g,ch),zt(Qh,g,m=>{qn(m),li(!1)}),zt(e0,g,n_),zt(t0,g,yh),ud.add(o),o.syncRect=li);let jl=o.hooks=t.hooks||{};function Bt(m,x,_){Cc?si.push([m,x,_]):m in jl&&jl[m].forEach(v=>{v.call(null,o,x,_)})}(t.plugins||[]).forEach(m=>{for(let x in m.hooks)jl[x]=(jl[x]||[]).concat(m.hooks[x])});let wh=(m,x,_)=>_,mt=ht({key:null,setSeries:!1,filters:{pub:d0,sub:d0},scales:[E,b[1]?b[1].scale:null],match:[p0,p0,wh],values:[null,null]},G.sync);mt.match.length==2&&mt.match.push(wh),G.sync=mt;let _h=mt.key,Ic=fg(_h);function fi(m,x,_,v,B,U,V){mt.filters.pub(m,x,_,v,B,U,V)&&Ic.pub(m,x,_,v,B,U,V)}Ic.sub(o);function s_(m,x,_,v,B,U,V){mt.filters.sub(m,x,_,v,B,U,V)&&Zs[m](null,x,_,v,B,U,V)}o.pub=s_;function a_(){Ic.unsub(o),ud.delete(o),In.clear(),sd(rf,ta,bh),f.remove(),D?.remove(),Bt("destroy")}o.destroy=a_;function Fc(){Bt("init",t,e),Zm(e||t.data,!1),z[E]?Pc(E,z[E]):xc(),Ul=et.show&&(et.width>0||et.height>0),Hn=Tr=!0,gc(t.width,t.height)}return b.forEach(Xm),A.forEach(D2),r?r instanceof HTMLElement?(r.appendChild(f),Fc()):r(o,Fc):Fc(),o}jt.assign=ht;jt.fmtNum=xd;jt.rangeNum=of;jt.rangeLog=af;jt.rangeAsinh=hd;jt.orient=ts;jt.pxRatio=Ne;jt.join=tk;jt.fmtDate=bd,jt.tzDate=dk;jt.sync=fg;{jt.addGap=Kk,jt.clipGaps=uf;let t=jt.paths={points:hg};t.linear=xg,t.stepped=Zk,t.bars=Jk,t.spline=eS}var cS=Symbol.for("pv"),dS=0;function h(t,e,r,o,n,s){e||(e={});var a,i,l=e;if("ref"in l&&typeof t!="function")for(i in l={},e)i=="ref"?a=e[i]:l[i]=e[i];var f={type:t,props:l,key:r,ref:a,__k:null,__:null,__b:0,__e:null,__c:null,constructor:cS,__v:--dS,__i:-1,__u:0};return(n||s)&&(f.__source=n,f.__self=s),De.vnode&&De.vnode(f),f}var X3=new Intl.DateTimeFormat("en-GB",{timeStyle:"medium"}),Y3=new Intl.DateTimeFormat("en-GB",{timeStyle:"long"}),Z3=Array.from({length:12},(t,e)=>[1,2,5].map(r=>r*10**e)).flat();var Td=[["path",{d:"M20 6 9 17l-5-5"}]];var wi=[["circle",{cx:"12",cy:"12",r:"10"}],["line",{x1:"12",x2:"12",y1:"8",y2:"12"}],["line",{x1:"12",x2:"12.01",y1:"16",y2:"16"}]];var Ed=[["rect",{width:"14",height:"14",x:"8",y:"8",rx:"2",ry:"2"}],["path",{d:"M4 16c-1.1 0-2-.9-2-2V4c0-1.1.9-2 2-2h10c1.1 0 2 .9 2 2"}]];var Cd=[["polyline",{points:"22 12 16 12 14 15 10 15 8 12 2 12"}],["path",{d:"M5.45 5.11 2 12v6a2 2 0 0 0 2 2h16a2 2 0 0 0 2-2v-6l-3.45-6.89A2 2 0 0 0 16.76 4H7.24a2 2 0 0 0-1.79 1.11"}]];var mf=[["circle",{cx:"12",cy:"12",r:"10"}],["path",{d:"M12 16v-4"}],["path",{d:"M12 8h.01"}]];var Pd=[["rect",{width:"20",height:"8",x:"2",y:"2",rx:"2",ry:"2"}],["rect",{width:"20",height:"8",x:"2",y:"14",rx:"2",ry:"2"}],["line",{x1:"6",x2:"6.01",y1:"6",y2:"6"}],["line",{x1:"6",x2:"6.01",y1:"18",y2:"18"}]];var Od=[["path",{d:"M20 13c0 5-3.5 7.5-7.66 8.95a1 1 0 0 1-.67-.01C7.5 20.5 4 18 4 13V6a1 1 0 0 1 1-1c2 0 4.5-1.2 6.24-2.72a1.17 1.17 0 0 1 1.52 0C14.51 3.81 17 5 19 5a1 1 0 0 1 1 1z"}],["path",{d:"m9 12 2 2 4-4"}]];var _i=[["path",{d:"M20 13c0 5-3.5 7.5-7.66 8.95a1 1 0 0 1-.67-.01C7.5 20.5 4 18 4 13V6a1 1 0 0 1 1-1c2 0 4.5-1.2 6.24-2.72a1.17 1.17 0 0 1 1.52 0C14.51 3.81 17 5 19 5a1 1 0 0 1 1 1z"}],["path",{d:"M9 9.5a3 2.5 0 0 1 6 0c0 2-2 2-3 3.5"}],["path",{d:"M12 17h.01"}]];var ki=[["path",{d:"m21.73 18-8-14a2 2 0 0 0-3.48 0l-8 14A2 2 0 0 0 4 21h16a2 2 0 0 0 1.73-3"}],["path",{d:"M12 9v4"}],["path",{d:"M12 17h.01"}]];var Bd=[["path",{d:"M18 6 6 18"}],["path",{d:"m6 6 12 12"}]];function Jt(t){return t instanceof Uint8Array||ArrayBuffer.isView(t)&&t.constructor.name==="Uint8Array"&&"BYTES_PER_ELEMENT"in t&&t.BYTES_PER_ELEMENT===1}var fa=t=>t?`"${t}" `:"",Rd=(t,e)=>Object.prototype.hasOwnProperty.call(t,e);function st(t,e=""){if(typeof t!="number")throw new TypeError(fa(e)+"expected number, got "+typeof t);if(!Number.isSafeInteger(t)||t<0)throw new RangeError(fa(e)+"expected integer >= 0, got "+t);return t}function on(t,e="outputLen"){if(st(t,e),t>=2**29)throw new RangeError(fa(e)+"expected fewer than 2^29 bytes");return t}function Sg(t,e=""){if(typeof t!="boolean")throw new TypeError(fa(e)+"expected boolean, got type="+typeof t);return t}function ot(t,e,r=""){if(Jt(t)&&(e===void 0||t.length===e))return t;e!==void 0&&st(e,"length");let o=Jt(t),n=e!==void 0?` of length ${e}`:"",s=o?`length=${t.length}`:`type=${typeof t}`,a=fa(r)+"expected Uint8Array"+n+", got "+s;throw o?new RangeError(a):new TypeError(a)}function Si(t){return Uint8Array.from(ot(t))}function vg(t){if(typeof t!="function"||typeof t.create!="function")throw new TypeError("expected hash wrapped by utils.createHasher");if(Object.prototype.hasOwnProperty.call(t,"tupleMode")&&t.tupleMode)throw new TypeError("expected a byte-stream hash");if(st(t.outputLen),st(t.blockLen),t.outputLen<1||t.blockLen<1)throw new Error("hash blockLen / outputLen must be >= 1")}var pS=(t,e)=>{if(t===null||typeof t!="object"||Array.isArray(t)||Object.prototype.toString.call(t)!=="[object Object]")throw new TypeError(fa(e==="object"?"":e)+"expected object, got type="+typeof t)},_g=(t,e)=>{if(pS(t,e),ArrayBuffer.isView(t))throw new TypeError(`"${e}" expected object, got ArrayBuffer view`);if(Rd(t,"__proto__"))throw new TypeError(`"${e}.__proto__" is not allowed`)};function $t(t,e=!0){if(e!==!0&&e!==!1)throw new TypeError('"checkFinished" expected boolean, got type='+typeof e);if(t.destroyed)throw new Error("hash was destroyed");if(e&&t.finished)throw new Error("digest() was already called")}function co(t,e){ot(t,void 0,"output");let r=e.outputLen;if(!(t.length>=r))throw new RangeError('"output" expected length >= '+r)}function Ag(t){return new Uint8Array(t.buffer,t.byteOffset,t.byteLength)}function vi(t){return new Uint32Array(t.buffer,t.byteOffset,Math.floor(t.byteLength/4))}function Tg(t){return new Int32Array(t.buffer,t.byteOffset,Math.floor(t.byteLength/4))}function Be(...t){for(let e=0;e<t.length;e++)t[e].fill(0)}function po(t){return new DataView(t.buffer,t.byteOffset,t.byteLength)}var ua=new Uint8Array(new Uint32Array([287454020]).buffer)[0]===68;function Eg(t){return t<<24&4278190080|t<<8&16711680|t>>>8&65280|t>>>24&255}var Cg=ua?t=>t:t=>Eg(t)>>>0;function mS(t){for(let e=0;e<t.length;e++)t[e]=Eg(t[e]);return t}var nn=ua?t=>t:mS,Pg=typeof Uint8Array.from([]).toHex=="function"&&typeof Uint8Array.fromHex=="function",hS=Array.from({length:256},(t,e)=>e.toString(16).padStart(2,"0"));function le(t){if(ot(t),Pg)return t.toHex();let e=[],r="";for(let o of t)e.push(hS[o]),e.length===4096&&(r+=e.join(""),e.length=0);return r+e.join("")}function kg(t){return t>=48&&t<=57?t-48:t>=65&&t<=70?t-55:t>=97&&t<=102?t-87:void 0}function Re(t){if(typeof t!="string")throw new TypeError("hex string expected, got "+typeof t);if(Pg)try{return Uint8Array.fromHex(t)}catch(n){throw n instanceof SyntaxError?new RangeError(n.message):n}let e=t.length,r=e/2;if(e%2)throw new RangeError("hex string expected, got unpadded hex of length "+e);let o=new Uint8Array(r);for(let n=0,s=0;n<r;n++,s+=2){let a=kg(t.charCodeAt(s)),i=kg(t.charCodeAt(s+1));if(a===void 0||i===void 0){let l=t[s]+t[s+1];throw new RangeError('hex string expected, got non-hex character "'+l+'" at index '+s)}o[n]=a*16+i}return o}function gS(t){let e=globalThis;if(typeof e.scheduler?.yield=="function"){let r=e.scheduler.yield();return t&&r.catch(t),r}return new Promise(r=>e.setTimeout(r,0))}async function Md(t,e,r,o){if(st(t,"iters"),st(e,"tick"),typeof r!="function")throw new TypeError("callback must be a function");let n=Date.now();for(let s=0;s<t;s++){r(s);let a=Date.now()-n;a>=0&&a<e||(await gS(o),n=Date.now())}}function We(t){if(typeof t!="string")throw new TypeError("string expected");let e=new TextEncoder().encode(t);try{return new Uint8Array(e)}finally{Be(e)}}function hf(t,e=""){return typeof t=="string"?We(t):ot(t,void 0,e)}function he(...t){let e=0;for(let o=0;o<t.length;o++){let n=t[o];ot(n),e+=n.length}let r=new Uint8Array(e);for(let o=0,n=0;o<t.length;o++){let s=t[o];r.set(s,n),n+=s.length}return r}function rs(t,e,r="opts",o=[]){_g(t,"defaults"),e!==void 0&&_g(e,r);let n=Object.assign(Object.create(null),t,e);if(e===void 0)return n;let s=Object.getPrototypeOf(e);if((s===Object.prototype||s===null)&&Object.getOwnPropertyNames(e).length===Object.keys(e).length)return n;for(let a of o.concat(Object.keys(t)))if(Rd(e,a))Object.prototype.propertyIsEnumerable.call(e,a)||(n[a]=e[a]);else if(a in e){for(let i=s;i!==null;i=Object.getPrototypeOf(i))if(Rd(i,a)){if(i===Object.prototype)break;throw new TypeError(`"${a}" option must be an own property`)}}return n}function Ld(t,e){try{return on(t.outputLen),t.update(e).digest()}catch(r){throw t.destroy(),r}}function gf(t){let e;try{return e=new Uint8Array(on(t.outputLen)),t.digestInto(e),e}catch(r){throw e&&Be(e),t.destroy(),r}}function Ai(t,e,r,o=!1){let n=Uint8Array.prototype,s=Object.getPrototypeOf,a=ArrayBuffer.isView,i=Object.prototype.hasOwnProperty,l=Object.getOwnPropertyDescriptor(s(n),Symbol.toStringTag).get;return Object.freeze(Object.assign((c,u)=>o&&u!==void 0||!a(c)||s(c)!==n||l.call(c)!=="Uint8Array"||i.call(c,"length")||i.call(c,"buffer")||i.call(c,"byteOffset")||i.call(c,"byteLength")||c.length>e?t(c,u):r(c,c.length),t))}function Og(t,e,r){let o=e(void 0);return t.outputLen=o.outputLen,t.blockLen=o.blockLen,t.canXOF=o.canXOF,t.create=n=>e(n),r&&Object.assign(t,r),Object.freeze(t)}function os(t,e){return Og((o,n)=>{let s=t(n);try{return s.update(o).digest()}catch(a){throw s.destroy(),a}},t,e)}function Bg(t,e){return Og((o,n)=>Ld(t(n),o),t,e)}function mo(t=32){st(t,"bytesLength");let e=typeof globalThis=="object"?globalThis.crypto:null;if(typeof e?.getRandomValues!="function")throw new Error("crypto.getRandomValues must be defined");if(t>65536)throw new RangeError(`"bytesLength" expected <= 65536, got ${t}`);return e.getRandomValues(new Uint8Array(t))}var Rg=t=>({oid:Uint8Array.from([6,9,96,134,72,1,101,3,4,2,t])});var Mg=new WeakSet,L=class t extends Error{constructor(r,o,n=!1,s={},a,i=!1){super(o);this.kind=r;this.retryable=n;this.stage=a;this.refused=i;this.details=s}kind;retryable;stage;refused;name="SmtError";final=!1;details;is(...r){return!this.refused&&r.includes(this.kind)}copy(r){let{kind:o,message:n,retryable:s,details:a,stage:i,refused:l,final:f}=this,c=new t(o,n,s,a,i,l);return Object.assign(c,{final:f},r)}static from(r){let{kind:o,retryable:n,details:s,stage:a}=r?.data??{};if(typeof o!="string"||typeof r.message!="string")return He("its error has no kind or no message");let i=u=>u.slice(0,2e3),l=Object.entries(s??{}).filter(u=>typeof u[1]=="string"),f=Object.fromEntries(l.slice(0,16).map(([u,p])=>[i(u),i(p)]));if(o==="refused")return new t(f.refusal??o,i(r.message),!1,f,void 0,!0);let c=new t(i(o),i(r.message),n===!0,f,typeof a=="string"?i(a):void 0);return Mg.add(c),c}},ca=t=>t.refused||Mg.has(t),He=t=>new L("bad_reply",`the endpoint's reply is invalid: ${t}`,!0),Mo=(t,e,r={})=>new L("outcome_unknown",`${t}: ${e.message}`,!0,{...r,cause:e.details.cause??e.kind}),ns=t=>t instanceof L?t:new L("signer_failed",`the signer has failed: ${t}`);function ho(t,e){try{t?.(e)}catch(r){queueMicrotask(()=>{throw r})}}var xf=t=>t/2**32|0,yf=t=>t>>>0;function bf(t,e,r,o){let n=xf(r),s=yf(r);t.setUint32(e,o?s:n,o),t.setUint32(e+4,o?n:s,o)}var Ti=class{blockLen;outputLen;canXOF=!1;padOffset;isLE;buffer;view;finished=!1;length=0;pos=0;destroyed=!1;constructor(e,r,o,n){st(e,"blockLen"),st(r,"outputLen"),st(o,"padOffset"),Sg(n,"isLE"),this.blockLen=e,this.outputLen=r,this.padOffset=o,this.isLE=n,this.buffer=new Uint8Array(e),this.view=po(this.buffer)}update(e){$t(this),ot(e);let{view:r,buffer:o,blockLen:n}=this,s=e.length,a=!1;for(let i=0;i<s;){let l=Math.min(n-this.pos,s-i);if(l===n){if(s-i<2*n&&e.byteLength-i>=n){o.set(s===n?e:e.subarray(i,i+n)),this.process(r,0),o.fill(0),i+=n,a=!0;continue}let f=po(e);for(;n<=s-i;i+=n)this.process(f,i);a=!0;continue}o.set(i===0&&l===s?e:e.subarray(i,i+l),this.pos),this.pos+=l,i+=l,this.pos===n&&(this.process(r,0),this.pos=0,a=!0)}return this.length+=e.length,a&&this.roundClean(),this}digestInto(e){$t(this),co(e,this),this.finished=!0;let{buffer:r,view:o,blockLen:n,isLE:s}=this,{pos:a}=this;r[a++]=128,r.fill(0,a),this.padOffset>n-a&&(this.process(o,0),r.fill(0)),bf(o,n-8,this.length*8,s),this.process(o,0),this.roundClean();let i=this.outputLen,l=i/4,f=this.get();if(i%4||l>f.length)throw new Error("invalid outputLen");for(let c=0,u=0;c<l;c++,u+=4){let p=f[c];s?(e[u]=p,e[u+1]=p>>>8,e[u+2]=p>>>16,e[u+3]=p>>>24):(e[u]=p>>>24,e[u+1]=p>>>16,e[u+2]=p>>>8,e[u+3]=p)}}digest(){let{buffer:e,outputLen:r}=this;this.digestInto(e);let o=e.slice(0,r);return this.destroy(),o}_cloneIntoMeta(e){let{buffer:r,length:o,finished:n,destroyed:s,pos:a}=this;return e.destroyed=s,e.finished=n,e.length=o,e.pos=a,a&&e.buffer.set(r),e}clone(){return this._cloneInto()}};function Ud(t,e,r){let o=0;for(let n=2,s=0;s<t.length;n++){let a=2;for(;n%a;)a++;if(a===n){let i=e(n)%1*4294967296|0;t[s++]=i,o=(o<<5)-o+i|0}}if(o!==r)throw new Error("invalid SHA2 constants");return t}var Ei=Ud(new Uint32Array(8),Math.sqrt,-1516613119);var Ci=Uint32Array.from([1779033703,4089235720,3144134277,2227873595,1013904242,4271175723,2773480762,1595750129,1359893119,2917565137,2600822924,725511199,528734635,4215389547,1541459225,327033209]);var Lg=Ud(new Int32Array(64),Math.cbrt,-366505483),Id=new Int32Array(new ArrayBuffer(64));function wS(t,e,r){t[e]=r>>>24,t[e+1]=r>>>16,t[e+2]=r>>>8,t[e+3]=r}function _S(t,e){let r=t[0],o=t[1],n=t[2],s=t[3],a=t[4],i=t[5],l=t[6],f=t[7],c=0,u=0;for(let p=0;p<64;p+=2){let d=p&15,g=e[d];if(p>=16){let S=e[d+1&15],b=e[d+14&15];g=(g+((S>>>7|S<<25)^(S>>>18|S<<14)^S>>>3)|0)+(e[d+9&15]+((b>>>17|b<<15)^(b>>>19|b<<13)^b>>>10)|0)|0,e[d]=g}c=((f+Lg[p]|0)+g|0)+(l^a&(i^l))|0,c=c+((a>>>6|a<<26)^(a>>>11|a<<21)^(a>>>25|a<<7))|0,u=((r>>>2|r<<30)^(r>>>13|r<<19)^(r>>>22|r<<10))+(r&o^n&(r^o))|0,f=l,l=i,i=a,a=s+c|0,s=n,n=o,o=r,r=c+u|0;let w=p+1&15,y=e[w];if(p>=16){let S=e[w+1&15],b=e[w+14&15];y=(y+((S>>>7|S<<25)^(S>>>18|S<<14)^S>>>3)|0)+(e[w+9&15]+((b>>>17|b<<15)^(b>>>19|b<<13)^b>>>10)|0)|0,e[w]=y}c=((f+Lg[p+1]|0)+y|0)+(l^a&(i^l))|0,c=c+((a>>>6|a<<26)^(a>>>11|a<<21)^(a>>>25|a<<7))|0,u=((r>>>2|r<<30)^(r>>>13|r<<19)^(r>>>22|r<<10))+(r&o^n&(r^o))|0,f=l,l=i,i=a,a=s+c|0,s=n,n=o,o=r,r=c+u|0}t[0]=r+t[0]|0,t[1]=o+t[1]|0,t[2]=n+t[2]|0,t[3]=s+t[3]|0,t[4]=a+t[4]|0,t[5]=i+t[5]|0,t[6]=l+t[6]|0,t[7]=f+t[7]|0}var Dd=class extends Ti{S;constructor(e,r){super(64,e,8,!1);let o=new Int32Array(8);o.set(r),this.S=o}get(){return this.S}_cloneInto(e){return(e||=new this.constructor).S.set(this.S),this._cloneIntoMeta(e)}process(e,r){for(let o=0;o<16;o++,r+=4)Id[o]=e.getInt32(r,!1);_S(this.S,Id)}roundClean(){for(let e=0;e<16;e++)Id[e]=0}destroy(){this.destroyed=!0,this.buffer.fill(0);for(let e=0;e<8;e++)this.S[e]=0}},kf=class extends Dd{constructor(){super(32,Ei)}};var Ug=(()=>{let t=new Uint32Array(160),e=BigInt,r=e(2),o=e(3),n=e(2**32);for(let s=2,a=0;a<160;s++){let i=2;for(;s%i;)i++;if(i<s)continue;let l=e(s)<<e(192),f=e(Math.ceil(Math.cbrt(s)*2**40))<<e(24),c;do c=f,f=(r*c+l/(c*c))/o;while(f<c);t[a++]=Number(c/n),t[a++]=Number(c%n)}return t})(),wf=new Uint32Array(16),_f=new Uint32Array(16),kS=new Int32Array(16),Fd=!1;function Fg(t,e,r){let o=t[0]|0,n=t[1]|0,s=t[2]|0,a=t[3]|0,i=t[4]|0,l=t[5]|0,f=t[6]|0,c=t[7]|0,u=t[8]|0,p=t[9]|0,d=t[10]|0,g=t[11]|0,w=t[12]|0,y=t[13]|0,S=t[14]|0,b=t[15]|0;for(let k=0;k<80;k++){let T=k&15;if(k>=16){let j=e[T+1&15],N=r[T+1&15],Q=e[T+14&15],Z=r[T+14&15],te=j>>>1^N<<31^j>>>8^N<<24^j>>>7,se=j<<31^N>>>1^j<<24^N>>>8^j<<25^N>>>7,re=Q>>>19^Z<<13^Q<<3^Z>>>29^Q>>>6,G=Q<<13^Z>>>19^Q>>>29^Z<<3^Q<<26^Z>>>6,R=r[T+9&15]+r[T]+(se>>>0)+(G>>>0);e[T]=e[T+9&15]+e[T]+te+re+(R/2**32|0),r[T]=R}let E=u>>>14^p<<18^u>>>18^p<<14^u<<23^p>>>9,O=u<<18^p>>>14^u<<14^p>>>18^u>>>9^p<<23,P=(b>>>0)+Ug[2*k+1]+r[T]+((y^p&(g^y))>>>0)+(O>>>0),W=S+Ug[2*k]+e[T]+(w^u&(d^w))+E,q=o>>>28^n<<4^o<<30^n>>>2^o<<25^n>>>7,M=o<<4^n>>>28^o>>>2^n<<30^o>>>7^n<<25,$=o&s^i&(o^s),F=n&a^l&(n^a);S=w,b=y,w=d,y=g,d=u,g=p;let H=(c>>>0)+P;u=f+W+(H/2**32|0)|0,p=H|0,f=i,c=l,i=s,l=a,s=o,a=n;let z=P+(M>>>0)+(F>>>0);o=W+q+$+(z/2**32|0)|0,n=z|0}let A=(t[1]>>>0)+(n>>>0);t[0]+=o+(A/2**32|0),t[1]=A,A=(t[3]>>>0)+(a>>>0),t[2]+=s+(A/2**32|0),t[3]=A,A=(t[5]>>>0)+(l>>>0),t[4]+=i+(A/2**32|0),t[5]=A,A=(t[7]>>>0)+(c>>>0),t[6]+=f+(A/2**32|0),t[7]=A,A=(t[9]>>>0)+(p>>>0),t[8]+=u+(A/2**32|0),t[9]=A,A=(t[11]>>>0)+(g>>>0),t[10]+=d+(A/2**32|0),t[11]=A,A=(t[13]>>>0)+(y>>>0),t[12]+=w+(A/2**32|0),t[13]=A,A=(t[15]>>>0)+(b>>>0),t[14]+=S+(A/2**32|0),t[15]=A}function Ig(t,e,r){if(r+4<=e)return t[r]<<24|t[r+1]<<16|t[r+2]<<8|t[r+3];let o=0;for(let n=0;n<4&&r+n<=e;n++)o|=(r+n<e?t[r+n]:128)<<24-8*n;return o}function SS(t,e,r,o,n,s,a){n.set(r);let i=e<112?128:256;for(let f=0;f<i;f+=128){for(let c=0;c<16;c++)s[c]=Ig(t,e,f+c*8),a[c]=Ig(t,e,f+c*8+4);f+128===i&&(a[15]=e*8),Fg(n,s,a)}let l=new Uint8Array(o);for(let f=0;f<o;f+=4)wS(l,f,n[f>>>2]);return l}function vS(t,e,r,o){let n=!Fd,s=n?kS:new Int32Array(16),a=n?wf:new Uint32Array(16),i=n?_f:new Uint32Array(16);n&&(Fd=!0);try{return SS(t,e,r,o,s,a,i)}finally{Be(s,a,i),n&&(Fd=!1)}}function AS(t,e){let r=t.outputLen;return Ai(t,239,(o,n)=>vS(o,n,e,r))}var Nd=class extends Ti{S;constructor(e,r){super(128,e,16,!1),this.S=new Int32Array(r)}get(){return this.S}_cloneInto(e){return(e||=new this.constructor).S.set(this.S),this._cloneIntoMeta(e)}process(e,r){for(let o=0;o<16;o++,r+=8)wf[o]=e.getUint32(r),_f[o]=e.getUint32(r+4);Fg(this.S,wf,_f)}roundClean(){Be(wf,_f)}destroy(){this.destroyed=!0,Be(this.buffer,this.S)}},Hd=class extends Nd{constructor(){super(64,Ci)}};var da=AS(os(()=>new Hd,Rg(3)),Ci);function ss(t,e,r=()=>{}){if(!Array.isArray(t))throw new TypeError(`"${e}" expected array, got type=${typeof t}`);for(let o=0;o<t.length;o++)r(t[o],`${e}[${o}]`);return t}var Lt=(t,e,r)=>ot(t,e,r),go=st;function sn(t,e="object"){if(t===null||typeof t!="object"||Array.isArray(t)||ArrayBuffer.isView(t)||Object.prototype.toString.call(t)!=="[object Object]")throw new TypeError(e==="object"?"expected valid options object":`"${e}" expected object, got type=${typeof t}`);return t}var Dg=(t,e)=>Object.prototype.hasOwnProperty.call(t,e);function Ee(t,e){let r=t;if(Dg(r,e))return t[e];if(e in r){for(let o=Object.getPrototypeOf(r);o!==null;o=Object.getPrototypeOf(o))if(Dg(o,e)){if(o===Object.prototype)return;throw new TypeError(`param "${String(e)}" is invalid: expected own property`)}}}function as(t,e){if(typeof t!="function")throw new TypeError(`"${e}" is invalid: expected function, got ${typeof t}`);return t}var Ng=le,jd=(...t)=>he(...t),Hg=t=>Re(t),Pi=Jt,$d=t=>mo(t),Sf=BigInt(0),qd=BigInt(1),TS=t=>t?`"${t}" `:"";function Mr(t,e=""){if(typeof t!="boolean")throw new TypeError(TS(e)+"expected boolean, got type="+typeof t);return t}function ES(t){if(typeof t=="bigint"){if(!an(t))throw new RangeError("positive bigint expected, got "+t)}else go(t);return t}function Oi(t,e=""){if(typeof t!="number"){let r=e&&`"${e}" `;throw new TypeError(r+"expected number, got type="+typeof t)}if(!Number.isSafeInteger(t)){let r=e&&`"${e}" `;throw new RangeError(r+"expected safe integer, got "+t)}}function qg(t){if(typeof t!="string")throw new TypeError("hex string expected, got "+typeof t);return t===""?Sf:BigInt("0x"+t)}function St(t){return qg(le(t))}function Lr(t){return qg(le(ln(ot(t)).reverse()))}function Lo(t,e){if(st(e),e===0)throw new Error("zero output length is invalid");t=ES(t);let r=e*2,o=t.toString(16);if(o.length>r)throw new RangeError("number is too large");return Re(o.padStart(r,"0"))}function jg(t,e){return Lo(t,e).reverse()}function we(t,e){if(t=Lt(t),e=Lt(e),t.length!==e.length)return!1;let r=0;for(let o=0;o<t.length;o++)r|=t[o]^e[o];return r===0}function ln(t){return Uint8Array.from(Lt(t))}function an(t){return typeof t=="bigint"&&Sf<=t}function Wd(t,e,r){return an(t)&&an(e)&&an(r)&&e<=t&&t<r}function Vd(t,e,r,o){if(!Wd(e,r,o))throw new RangeError("expected valid "+t+": "+r+" <= n < "+o+", got "+e)}function Bi(t){if(t<Sf)throw new Error("expected non-negative bigint, got "+t);return t===Sf?0:t.toString(2).length}function $g(t,e){if(typeof t!="bigint")throw new TypeError('"n" expected bigint, got type='+typeof t);return go(e,"pos"),t>>BigInt(e)&qd}var Wg=t=>(go(t,"n"),(qd<<BigInt(t))-qd);function gr(t,e={},r={},o="object"){sn(t,o),sn(e,"fields"),sn(r,"optFields");function n(a,i,l){let f=o==="object"?`param "${String(a)}"`:`"${o}.${String(a)}"`,c;if(!l&&i==="function")c=t[a];else try{c=Ee(t,a)}catch{throw new TypeError(`${f} is invalid: expected own property`)}if(l&&c===void 0)return;let u=typeof c;if(u!==i||c===null)throw new TypeError(`${f} is invalid: expected ${i}, got ${u}`)}let s=(a,i)=>Object.entries(a).forEach(([l,f])=>n(l,f,i));s(e,!1),s(r,!0)}var ct=BigInt(0),Ze=BigInt(1),is=BigInt(2),zg=BigInt(3),Af=BigInt(4),Kg=BigInt(5),CS=BigInt(7),Xg=BigInt(8),PS=BigInt(9),Yg=BigInt(15),Zg=BigInt(16),Jg=BigInt("0x10000000000000000");function gt(t,e){if(e<=ct)throw new Error("mod: expected positive modulus, got "+e);let r=t%e;return r>=ct?r:e+r}function OS(t,e,r){if(r<=Ze)throw new Error("pow: expected modulus > 1, got "+r);if(typeof e!="bigint")throw new TypeError("invalid exponent: expected bigint, got "+typeof e);if(e<ct)throw new Error("invalid exponent, negatives unsupported");if(e===ct)return Ze;if(e===Ze)return t;let o=t%r;if(o<ct&&(o+=r),e<Jg){let i=Ze;for(;e>ct;)e&Ze&&(i=i*o%r),o=o*o%r,e>>=Ze;return i}let n=[];for(;e>ct;)n.push(Number(e&Yg)),e>>=Af;let s=new Array(16);s[0]=Ze,s[1]=o;for(let i=2;i<16;i++)s[i]=s[i-1]*o%r;let a=s[n[n.length-1]];for(let i=n.length-2;i>=0;i--){a=a*a%r,a=a*a%r,a=a*a%r,a=a*a%r;let l=n[i];l!==0&&(a=a*s[l]%r)}return a}function Jr(t,e,r){if(r<=Ze)throw new Error("pow2: expected modulus > 1, got "+r);if(e<ct)throw new Error("pow2: expected non-negative exponent, got "+e);let o=t;for(;e-- >ct;)o*=o,o%=r;return o}function Vg(t,e){if(t===ct)throw new Error("invert: expected non-zero number");if(e<=Ze)throw new Error("invert: expected modulus > 1, got "+e);let r=gt(t,e),o=e,n=ct,s=Ze;for(;r!==ct;){let i=o/r,l=o-r*i,f=n-s*i;o=r,r=l,n=s,s=f}if(o!==Ze)throw new Error("invert: does not exist");return gt(n,e)}function Gd(t,e,r){let o=t;if(!o.eql(o.sqr(e),r))throw new Error("Cannot find square root")}function zd(t,e){if((t&Ze)===ct)throw new Error(e+": expected odd modulus, got "+t)}function Qg(t,e){let r=t,o=(r.ORDER+Ze)/Af,n=r.pow(e,o);return Gd(r,n,e),n}function BS(t,e){let r=t,o=(r.ORDER-Kg)/Xg,n=r.mul(e,is),s=r.pow(n,o),a=r.mul(e,s),i=r.mul(r.mul(a,is),s),l=r.mul(a,r.sub(i,r.ONE));return Gd(r,l,e),l}function RS(t){let e=Tf(t),r=ex(t),o=r(e,e.neg(e.ONE)),n=r(e,o),s=r(e,e.neg(o)),a=(t+CS)/Zg;return((i,l)=>{let f=i,c=f.pow(l,a),u=f.mul(c,o),p=f.mul(c,n),d=f.mul(c,s),g=f.eql(f.sqr(u),l),w=f.eql(f.sqr(p),l);c=f.cmov(c,u,g),u=f.cmov(d,p,w);let y=f.eql(f.sqr(u),l),S=f.cmov(c,u,y);return Gd(f,S,l),S})}function ex(t){if(t<zg)throw new Error("sqrt is not defined for small field");zd(t,"tonelliShanks");let e=t-Ze,r=0;for(;e%is===ct;)e/=is,r++;let o=is,n=Tf(t);for(;Ri(n,o)===1;)if(o++>1e3)throw new Error("Cannot find square root: probably non-prime P");if(r===1)return Qg;let s=n.pow(o,e),a=(e+Ze)/is;return function(l,f){let c=l;if(c.is0(f))return f;if(Ri(c,f)!==1)throw new Error("Cannot find square root");let u=r,p=c.mul(c.ONE,s),d=c.pow(f,e),g=c.pow(f,a);for(;!c.eql(d,c.ONE);){if(c.is0(d))throw new Error("Cannot find square root: probably non-prime P");let w=1,y=c.sqr(d);for(;!c.eql(y,c.ONE);)if(w++,y=c.sqr(y),w===u)throw new Error("Cannot find square root");let S=Ze<<BigInt(u-w-1),b=c.pow(p,S);u=w,p=c.sqr(b),d=c.mul(d,p),g=c.mul(g,b)}return g}}function MS(t){return zd(t,"Fp.sqrt"),t%Af===zg?Qg:t%Xg===Kg?BS:t%Zg===PS?RS(t):ex(t)}var tx=(t,e)=>(gt(t,e)&Ze)===Ze,LS=["create","isValid","is0","neg","inv","sqrt","sqr","eql","add","sub","mul","pow","div","addN","subN","mulN","sqrN"];function Uo(t){if(sn(t,"field"),typeof t.ORDER!="bigint")throw new TypeError('param "ORDER" is invalid: expected bigint, got '+typeof t.ORDER);Oi(t.BYTES,"BYTES"),Oi(t.BITS,"BITS");for(let e of LS)as(t[e],"field."+e);if(t.BYTES<1||t.BITS<1)throw new Error("invalid field: expected BYTES/BITS > 0");if(t.ORDER<=Ze)throw new Error("invalid field: expected ORDER > 1, got "+t.ORDER);return t}function rx(t,e,r){Uo(t);let o=t;if(typeof r!="bigint")throw new TypeError("invalid exponent: expected bigint, got "+typeof r);if(r<ct)throw new Error("invalid exponent, negatives unsupported");if(r===ct)return o.ONE;if(r===Ze)return e;if(r<Jg){let i=o.ONE,l=e;for(;r>ct;)r&Ze&&(i=o.mul(i,l)),l=o.sqr(l),r>>=Ze;return i}let n=[];for(;r>ct;)n.push(Number(r&Yg)),r>>=Af;let s=new Array(16);s[0]=o.ONE,s[1]=e;for(let i=2;i<16;i++)s[i]=o.mul(s[i-1],e);let a=s[n[n.length-1]];for(let i=n.length-2;i>=0;i--){a=o.sqr(o.sqr(o.sqr(o.sqr(a))));let l=n[i];l!==0&&(a=o.mul(a,s[l]))}return a}function pa(t,e,r=!1){Uo(t),ss(e,"nums"),Mr(r,"passZero");let o=t,n=new Array(e.length).fill(r?o.ZERO:void 0),s=e.reduce((i,l,f)=>o.is0(l)?i:(n[f]=i,o.mul(i,l)),o.ONE),a=o.inv(s);return e.reduceRight((i,l,f)=>o.is0(l)?i:(n[f]=o.mul(i,n[f]),o.mul(i,l)),a),n}function Ri(t,e){Uo(t);let r=t;zd(r.ORDER,"FpLegendre");let o=(r.ORDER-Ze)/is,n=r.pow(e,o),s=r.eql(n,r.ONE),a=r.eql(n,r.ZERO),i=r.eql(n,r.neg(r.ONE));if(!s&&!a&&!i)throw new Error("invalid Legendre symbol result");return s?1:a?0:-1}function US(t,e){if(e!==void 0&&go(e),t<=ct)throw new Error("invalid n length: expected positive n, got "+t);if(e!==void 0&&e<1)throw new Error("invalid n length: expected positive bit length, got "+e);let r=Bi(t);if(e!==void 0&&e<r)throw new Error(`invalid n length: expected nBitLength (${e}) >= bitLen(n) (${r})`);let o=e!==void 0?e:r,n=Math.ceil(o/8);return{nBitLength:o,nByteLength:n}}var Gg=new WeakMap,vf=class{ORDER;BITS;BYTES;isLE;ZERO=ct;ONE=Ze;_lengths;_mod;constructor(e,r={}){if(e<=Ze)throw new Error("invalid field: expected ORDER > 1, got "+e);let o;this.isLE=!1,gr(r,{},{BITS:"number",sqrt:"function",isLE:"boolean",allowedLengths:"object",modFromBytes:"boolean"});let n=Ee(r,"BITS"),s=Ee(r,"sqrt"),a=Ee(r,"isLE"),i=Ee(r,"allowedLengths"),l=Ee(r,"modFromBytes");typeof n=="number"&&(o=n),typeof s=="function"&&Object.defineProperty(this,"sqrt",{value:s,enumerable:!0}),typeof a=="boolean"&&(this.isLE=a),i&&(this._lengths=Object.freeze(i.slice())),typeof l=="boolean"&&(this._mod=l);let{nBitLength:f,nByteLength:c}=US(e,o);if(c>2048)throw new Error("invalid field: expected ORDER of <= 2048 bytes");this.ORDER=e,this.BITS=f,this.BYTES=c,Object.freeze(this)}create(e){return gt(e,this.ORDER)}isValid(e){if(typeof e!="bigint")throw new TypeError("invalid field element: expected bigint, got "+typeof e);return ct<=e&&e<this.ORDER}is0(e){return e===ct}isValidNot0(e){return!this.is0(e)&&this.isValid(e)}isOdd(e){return(e&Ze)===Ze}neg(e){return gt(-e,this.ORDER)}eql(e,r){return e===r}sqr(e){return gt(e*e,this.ORDER)}add(e,r){return gt(e+r,this.ORDER)}sub(e,r){return gt(e-r,this.ORDER)}mul(e,r){return gt(e*r,this.ORDER)}pow(e,r){return OS(e,r,this.ORDER)}div(e,r){return gt(e*Vg(r,this.ORDER),this.ORDER)}sqrN(e){return e*e}addN(e,r){return e+r}subN(e,r){return e-r}mulN(e,r){return e*r}inv(e){return Vg(e,this.ORDER)}sqrt(e){let r=Gg.get(this);return r||Gg.set(this,r=MS(this.ORDER)),r(this,e)}toBytes(e){return this.isLE?jg(e,this.BYTES):Lo(e,this.BYTES)}fromBytes(e,r=!1){Lt(e),Mr(r,"skipValidation");let{_lengths:o,BYTES:n,isLE:s,ORDER:a,_mod:i}=this;if(o){if(e.length<1||!o.includes(e.length)||e.length>n)throw new Error("Field.fromBytes: expected "+o+" bytes, got "+e.length);let f=new Uint8Array(n);f.set(e,s?0:f.length-e.length),e=f}if(e.length!==n)throw new Error("Field.fromBytes: expected "+n+" bytes, got "+e.length);let l=s?Lr(e):St(e);if(i&&(l=gt(l,a)),!r&&!this.isValid(l))throw new Error("invalid field element: outside of range 0..ORDER");return l}invertBatch(e){return pa(this,e,!0)}cmov(e,r,o){return Mr(o,"condition"),o?r:e}};function Tf(t,e={}){return Object.freeze(vf.prototype),new vf(t,e)}var Yd=BigInt(0),Mi=BigInt(1),IS=BigInt(4),Kd=16,ox=128,FS=5,nx=2**31;function Li(t){let e=t;if(typeof e!="function")throw new TypeError('"Point" expected constructor, got type='+typeof t);as(e.fromAffine,"Point.fromAffine"),as(e.fromBytes,"Point.fromBytes"),as(e.fromHex,"Point.fromHex"),sn(e.BASE,"Point.BASE"),sn(e.ZERO,"Point.ZERO"),Uo(e.Fp),Uo(e.Fn)}function ax(t,e){Li(t),ix(e,t);let r=pa(t.Fp,e.map(o=>o.Z));return e.map((o,n)=>t.fromAffine(o.toAffine(r[n])))}function DS(t,e,r=1){if(go(t,"windowSize"),t<r||t>e)throw new RangeError("invalid window size, expected ["+r+".."+e+"], got W="+t)}function NS(t,e){let r=t*(4*e+128);if(r>nx)throw new RangeError("invalid window size: table would need ~"+Math.ceil(r/2**20)+" MiB, max "+nx/2**20+" MiB")}function HS(t,e){if(t!==void 0){as(t,"randomBytes");try{let r=t(e);if(!Pi(r)||r.length!==e)return}catch{return}return t}}function ix(t,e){ss(t,"points"),t.forEach((r,o)=>{if(!(r instanceof e))throw new Error("invalid point at index "+o)})}function qS(t,e,r){if(!Array.isArray(t))throw new Error("array of scalars expected");t.forEach((o,n)=>{if(!(r===void 0?e.isValid(o):an(o)&&o<r))throw new Error("invalid scalar at index "+n)})}var lx=new WeakMap;function Xd(t){return lx.get(t)||1}function jS(t,e){let r=t.double(),o=[t];for(let n=1;n<e;n++)o.push(o[n-1].add(r));return o}function $S(t,e){let r=2**e,o=r/2,n=BigInt(r-1),s=[];for(;t>Yd;){let a=0;t&Mi&&(a=Number(t&n),a>=o&&(a-=r),t-=BigInt(a)),s.push(a),t>>=Mi}return s}function WS(t,e,r){let o=2**e,n=o/2,s=BigInt(o-1),a=BigInt(e),i=[];for(let l=0;l<r;l++){let f=Number(t&s);t>>=a,f>n&&(f-=o,t+=Mi),i.push(f)}if(t!==Yd)throw new Error("invalid wnaf");return i}function VS(t,e,r){let o=0;for(let s of r)o=Math.max(o,s.length);let n=t;for(let s=o-1;s>=0;s--){s!==o-1&&(n=n.double());for(let a=0;a<r.length;a++){let i=r[a][s];if(i){let l=e[a][Math.abs(i)-1>>1];n=n.add(i<0?l.negate():l)}}}return n}var Ef=class{Point;BASE;ZERO;randomBytes;wnafPrecomputes=new WeakMap;baseCanBeBlinded;bits;constructor(e,r){Li(e),this.randomBytes=HS(r,Kd),this.Point=e,this.BASE=e.BASE,this.ZERO=e.ZERO,this.bits=e.Fn.BITS}buildWnafTable(e,r,o){let n=Math.ceil(o/r)+1,s=2**(r-1),a=[],i=e;for(let l=0;l<n;l++){let f=i;for(let c=0;c<s;c++)a.push(f),f=f.add(i);i=a[a.length-1].double()}return{W:r,bits:o,windows:n,comp:a}}wnafCachedCT(e,r){let{W:o,windows:n,comp:s}=e,a=2**(o-1),i=WS(r,o,n),l=this.ZERO,f=this.BASE;for(let c=0;c<n;c++){let u=i[c],p=c*a,d=Math.abs(u)-1,g=s[p];for(let y=1;y<a;y++)g=y===d?s[p+y]:g;let w=g.negate();u===0?f=f.add(s[p]):l=l.add(u<0?w:g)}return{p:l,f}}getWnafPrecomputes(e,r,o,n){let s=this.wnafPrecomputes.get(r),a=s?.find(i=>i.W===e&&i.bits===o);return a||(a=this.buildWnafTable(r,e,o),typeof n=="function"&&(a={...a,comp:n(a.comp)}),s||(s=[],this.wnafPrecomputes.set(r,s)),s.push(a)),a}assertPoint(e){if(!(e instanceof this.Point))throw new TypeError('"point" expected Point instance, got type='+typeof e)}validateMulInput(e,r){if(this.assertPoint(e),!Wd(r,Mi,this.Point.Fn.ORDER))throw new Error("invalid scalar")}runCT(e,r,o,n){let s=Xd(e);return s===1?this.fixedWindowCT(e,r,o):this.wnafCachedCT(this.getWnafPrecomputes(s,e,o,n),r)}mulCT(e,r,o){return this.validateMulInput(e,r),this.runCT(e,r,this.bits,o)}mulCTBlinded(e,r,o){if(this.validateMulInput(e,r),this.randomBytes===void 0)throw new Error("randomBytes is required for scalar blinding");let n=this.Point.Fn.BITS+ox,s=this.randomBytes(Kd);if(!Pi(s)||s.length!==Kd)throw new Error("randomBytes returned invalid byte array");s[0]=s[0]&63|128;let a=r+St(s)*this.Point.Fn.ORDER;return this.runCT(e,a,n,o)}fixedWindowCT(e,r,o){let n=FS,s=1<<n,a=Wg(n),i=new Array(s);i[0]=this.ZERO;for(let c=1;c<s;c++)i[c]=i[c-1].add(e);let l=Math.ceil(o/n),f=this.ZERO;for(let c=l-1;c>=0;c--){if(c!==l-1)for(let d=0;d<n;d++)f=f.double();let u=Number(r>>BigInt(c*n)&a),p=i[0];for(let d=1;d<s;d++)p=d===u?i[d]:p;f=f.add(p)}return{p:f,f}}shouldBlind(e,r){return this.randomBytes===void 0?!1:r===Mi?!0:e!==this.BASE?!1:(this.baseCanBeBlinded===void 0&&(this.baseCanBeBlinded=this.mulUnsafe(this.BASE,this.Point.Fn.ORDER).is0()),this.baseCanBeBlinded)}mulSecret(e,r,o,n){return this.shouldBlind(e,o)?this.mulCTBlinded(e,r,n):this.mulCT(e,r,n)}mulUnsafe(e,r,o){if(this.assertPoint(e),!an(r))throw new Error("invalid scalar");let n=Xd(e);if(n===1||r>=this.Point.Fn.ORDER)return GS(this.Point,[e],[r],!0);let s=this.getWnafPrecomputes(n,e,this.bits,o);return this.wnafCachedCT(s,r).p}setWindowSize(e,r){this.assertPoint(e),DS(r,this.bits);let o=Math.ceil((this.bits+ox)/r)+1;NS(o*2**(r-1),this.Point.Fp.BYTES),lx.set(e,r),this.wnafPrecomputes.delete(e)}hasWindowSize(e){return Xd(e)!==1}};function GS(t,e,r,o=!1){if(Li(t),ix(e,t),Mr(o,"allowOversized"),qS(r,t.Fn,o?t.Fn.ORDER**IS:void 0),e.length!==r.length)throw new Error("arrays of points and scalars must have equal length");let n=e.map(a=>jS(a,4)),s=r.map(a=>$S(a,4));return VS(t.ZERO,n,s)}function sx(t,e,r){if(e){if(e.ORDER!==t)throw new Error("Field.ORDER must match order: Fp == p, Fn == n");return Uo(e),e}else return Tf(t,{isLE:r})}function fx(t,e,r={},o){if(t!=="weierstrass"&&t!=="edwards")throw new Error('expected curve type "weierstrass" or "edwards"');if(o===void 0&&(o=t==="edwards"),!e||typeof e!="object")throw new Error(`expected valid ${t} CURVE object`);gr(r);let n=t==="weierstrass"?"b":"d",s={};for(let l of["p","n","h","Gx","Gy","a",n]){let f=Ee(e,l);f!==void 0&&(s[l]=f)}for(let l of["p","n","h"]){let f=s[l];if(!(an(f)&&f!==Yd))throw new Error(`CURVE.${l} must be positive bigint`)}let a=sx(s.p,Ee(r,"Fp"),o),i=sx(s.n,Ee(r,"Fn"),o);for(let l of["Gx","Gy","a",n])if(!a.isValid(s[l]))throw new Error(`CURVE.${l} must be valid field element of CURVE.Fp`);return e=Object.freeze({...e,...s}),{CURVE:e,Fp:a,Fn:i}}function ux(t,e){return function(o){let n=t(o);return{secretKey:n,publicKey:e(n)}}}var Cf=BigInt(0),Ui=BigInt(1),Pf=BigInt(2),zS=BigInt(4),cx=BigInt(8);function KS(t,e,r,o){let n=t.sqr(r),s=t.sqr(o),a=t.add(t.mul(e.a,n),s),i=t.add(t.ONE,t.mul(e.d,t.mul(n,s)));return t.eql(a,i)}function Of(t,e={}){gr(e,{},{FpFnLE:"boolean"},"extraOpts");let r=e,o=fx("edwards",t,r,Ee(r,"FpFnLE")),{Fp:n,Fn:s}=o,a=o.CURVE,{h:i}=a;if(Ri(n,a.a)!==1)throw new Error("edwards: CURVE.a must be a square in Fp for complete addition formulas");if(Ri(n,a.d)!==-1)throw new Error("edwards: CURVE.d must be a non-square in Fp for complete addition formulas");gr(r,{},{uvRatio:"function",randomBytes:"function"});let l=Ee(r,"randomBytes")??$d,f=Ee(r,"uvRatio"),c=Pf<<BigInt(n.BYTES*8)-Ui;if(!n.isLE)throw new RangeError("edwards: Fp must be little-endian");if(n.ORDER>=c>>Ui)throw new RangeError("edwards: Fp needs a spare top bit for the sign of x, use wider Fp");function u(A){if(!n.isOdd)throw new Error("Field does not have .isOdd()");return n.isOdd(A)}let p=f===void 0?(A,k)=>{try{return{isValid:!0,value:n.sqrt(n.div(A,k))}}catch{return{isValid:!1,value:Cf}}}:f;if(!KS(n,a,a.Gx,a.Gy))throw new Error("bad curve params: generator point");let d=n.eql(a.a,n.neg(n.ONE))?A=>n.neg(A):n.eql(a.a,n.ONE)?A=>A:A=>n.mul(a.a,A);function g(A,k,T=!1){let E=T?Ui:Cf;return Vd("coordinate "+A,k,E,n.ORDER),k}function w(A){if(!(A instanceof y))throw new Error("EdwardsPoint expected")}class y{static BASE=new y(a.Gx,a.Gy,n.ONE,n.mul(a.Gx,a.Gy));static ZERO=new y(n.ZERO,n.ONE,n.ONE,n.ZERO);static Fp=n;static Fn=s;X;Y;Z;T;constructor(k,T,E,O){this.X=g("x",k),this.Y=g("y",T),this.Z=g("z",E,!0),this.T=g("t",O),Object.freeze(this)}static CURVE(){return a}static fromAffine(k){if(k instanceof y)throw new Error("extended point not allowed");let{x:T,y:E}=k||{};return g("x",T),g("y",E),new y(T,E,n.ONE,n.mul(T,E))}static fromBytes(k,T=!1){let E=n.BYTES,{a:O,d:P}=a;k=ln(Lt(k,E,"point")),Mr(T,"zip215");let W=ln(k),q=k[E-1];W[E-1]=q&-129;let M=Lr(W),$=T?c:n.ORDER;Vd("point.y",M,Cf,$);let F=n.sqr(M),H=n.sub(F,n.ONE),z=n.sub(n.mulN(P,F),O),{isValid:j,value:N}=p(H,z);if(!j)throw new RangeError("bad point: invalid y coordinate");let Q=u(N),Z=(q&128)!==0;if(!T&&n.is0(N)&&Z)throw new RangeError("bad point: x=0 and x_0=1");return Z!==Q&&(N=n.neg(N)),y.fromAffine({x:N,y:T?n.create(M):M})}static fromHex(k,T=!1){return y.fromBytes(Hg(k),T)}get x(){return this.toAffine().x}get y(){return this.toAffine().y}precompute(k=6,T=!0){return Mr(T,"isLazy"),b.setWindowSize(this,k),T||this.multiply(Pf),this}assertValidity(){let k=this,{a:T,d:E}=a;if(k.is0())throw new RangeError("bad point: ZERO");let{X:O,Y:P,Z:W,T:q}=k,M=n.sqr(O),$=n.sqr(P),F=n.sqr(W),H=n.sqr(F),z=n.mul(M,T),j=n.mul(n.add(z,$),F),N=n.add(H,n.mul(E,n.mul(M,$)));if(!n.eql(j,N))throw new RangeError("bad point: equation left != right (1)");let Q=n.mul(O,P),Z=n.mul(W,q);if(!n.eql(Q,Z))throw new RangeError("bad point: equation left != right (2)")}equals(k){w(k);let{X:T,Y:E,Z:O}=this,{X:P,Y:W,Z:q}=k,M=n.mul(T,q),$=n.mul(P,O),F=n.mul(E,q),H=n.mul(W,O);return n.eql(M,$)&&n.eql(F,H)}is0(){return this.equals(y.ZERO)}negate(){return new y(n.neg(this.X),this.Y,this.Z,n.neg(this.T))}double(){let{X:k,Y:T,Z:E}=this,O=n.sqr(k),P=n.sqr(T),W=n.mul(n.sqr(E),Pf),q=d(O),M=n.addN(k,T),$=n.sub(n.subN(n.sqr(M),O),P),F=n.addN(q,P),H=n.subN(F,W),z=n.subN(q,P),j=n.mul($,H),N=n.mul(F,z),Q=n.mul($,z),Z=n.mul(H,F);return new y(j,N,Z,Q)}add(k){w(k);let{d:T}=a,{X:E,Y:O,Z:P,T:W}=this,{X:q,Y:M,Z:$,T:F}=k,H=n.mul(E,q),z=n.mul(O,M),j=n.mul(n.mulN(W,T),F),N=n.mul(P,$),Q=n.sub(n.subN(n.mulN(n.addN(E,O),n.addN(q,M)),H),z),Z=n.subN(N,j),te=n.addN(N,j),se=n.sub(z,d(H)),re=n.mul(Q,Z),G=n.mul(te,se),R=n.mul(Q,se),C=n.mul(Z,te);return new y(re,G,C,R)}subtract(k){return w(k),this.add(k.negate())}multiply(k){if(!s.isValidNot0(k))throw new RangeError("invalid scalar: expected 1 <= sc < curve.n");let{p:T,f:E}=b.mulSecret(this,k,i,S);return S([T,E])[0]}multiplyUnsafe(k){if(!s.isValid(k))throw new RangeError("invalid scalar: expected 0 <= sc < curve.n");return k===Cf?y.ZERO:this.is0()||k===Ui?this:b.mulUnsafe(this,k,S)}isSmallOrder(){return this.clearCofactor().is0()}isTorsionFree(){return b.mulUnsafe(this,a.n).is0()}toAffine(k){let T=this,E=k;if(E!=null&&typeof E!="bigint")throw new TypeError('"invertedZ" expected bigint, got type='+typeof E);let{X:O,Y:P,Z:W}=T,q=T.is0();E==null&&(E=q?n.create(cx):n.inv(W));let M=n.mul(O,E),$=n.mul(P,E),F=n.mul(W,E);if(q)return{x:n.ZERO,y:n.ONE};if(!n.eql(F,n.ONE))throw new Error("invZ was invalid");return{x:M,y:$}}clearCofactor(){return i===Ui?this:i===Pf?this.double():i===zS?this.double().double():i===cx?this.double().double().double():this.multiplyUnsafe(i)}toBytes(){let{x:k,y:T}=this.toAffine(),E=n.toBytes(T);return E[E.length-1]|=u(k)?128:0,E}toHex(){return Ng(this.toBytes())}toString(){return`<Point ${this.is0()?"ZERO":this.toHex()}>`}}let S=A=>ax(y,A),b=new Ef(y,l);return b.bits>=6&&y.BASE.precompute(6),Object.freeze(y.prototype),Object.freeze(y),y}function Bf(t,e,r={}){if(Li(t),typeof e!="function")throw new Error('"hash" function param is required');let o=e,n=r;gr(n,{},{adjustScalarBytes:"function",randomBytes:"function",domain:"function",prehash:"function",zip215:"boolean",mapToCurve:"function",toMontgomery:"function",toMontgomerySecret:"function"});let s=Ee(n,"prehash"),{BASE:a,Fp:i,Fn:l}=t;if(!l.isLE)throw new RangeError("eddsa: Fn must be little-endian");let f=o.outputLen,c=2*i.BYTES;if(f!==void 0&&(Oi(f,"hash.outputLen"),f!==c))throw new Error(`hash.outputLen must be ${c}, got ${f}`);let u=Ee(n,"randomBytes")??$d,p=Ee(n,"toMontgomery"),d=Ee(n,"toMontgomerySecret"),g=Ee(n,"adjustScalarBytes"),w=g===void 0?j=>j:g,y=Ee(n,"domain"),S=y===void 0?(j,N,Q)=>{if(Mr(Q,"phflag"),N.length||Q)throw new Error("Contexts/pre-hash are not supported");return j}:y;function b(j){return l.create(Lr(j))}function A(j){let N=M.secretKey;Lt(j,M.secretKey,"secretKey");let Q=Lt(o(j),2*N,"hashedSecretKey"),Z=w(Q.slice(0,N)),te=Q.slice(N,2*N),se=b(Z);return{head:Z,prefix:te,scalar:se}}function k(j){let{head:N,prefix:Q,scalar:Z}=A(j),te=a.multiply(Z),se=te.toBytes();return{head:N,prefix:Q,scalar:Z,point:te,pointBytes:se}}function T(j){return k(j).pointBytes}function E(j=Uint8Array.of(),...N){let Q=jd(...N);return b(o(S(Q,Lt(j,void 0,"context"),!!s)))}function O(j,N,Q={}){gr(Q,{},{},"options"),j=ln(Lt(j,void 0,"message"));let Z=Ee(Q,"context");Z!==void 0&&(Z=ln(Lt(Z,void 0,"context"))),s&&(j=s(j));let{prefix:te,scalar:se,pointBytes:re}=k(N),G=E(Z,te,j),R=a.multiply(G).toBytes(),C=E(Z,R,re,j),Y=l.create(G+C*se);if(!l.isValid(Y))throw new Error("sign failed: invalid s");let D=jd(R,l.toBytes(Y));return Lt(D,M.signature,"result")}let P={zip215:Ee(n,"zip215")};function W(j,N,Q,Z=P){gr(Z);let te=Ee(Z,"context"),se=Ee(Z,"zip215"),re=se===void 0?!!P.zip215:se,G=M.signature;j=ln(Lt(j,G,"signature")),N=Lt(N,void 0,"message"),Q=ln(Lt(Q,M.publicKey,"publicKey")),re!==void 0&&Mr(re,"zip215"),S(Uint8Array.of(),te===void 0?Uint8Array.of():Lt(te,void 0,"context"),!!s),s&&(N=s(N));let R=G/2,C=j.subarray(0,R),Y=Lr(j.subarray(R,G)),D,ye,Oe;try{D=t.fromBytes(Q,re),ye=t.fromBytes(C,re),Oe=a.multiplyUnsafe(Y)}catch{return!1}if(!re&&D.isSmallOrder())return!1;let me=E(te,C,Q,N);return ye.add(D.multiplyUnsafe(me)).subtract(Oe).clearCofactor().is0()}let q=i.BYTES,M={secretKey:q,publicKey:q,signature:2*q,seed:q};function $(j){return j=j===void 0?u(M.seed):j,Lt(j,M.seed,"seed")}function F(j){return Pi(j)&&j.length===M.secretKey}function H(j,N){N!==void 0&&Mr(N,"zip215");try{return!!t.fromBytes(j,N===void 0?P.zip215:N)}catch{return!1}}let z={getExtendedPublicKey:k,randomSecretKey:$,isValidSecretKey:F,isValidPublicKey:H,toMontgomery(j){if(p===void 0)throw new Error("Montgomery conversion is not supported for this curve");return p(t.fromBytes(j))},toMontgomerySecret(j){if(d===void 0)throw new Error("Montgomery conversion is not supported for this curve");return d(j)}};return Object.freeze(M),Object.freeze(z),Object.freeze({keygen:ux($,T),getPublicKey:T,sign:O,verify:W,utils:z,Point:t,lengths:M})}var Zd=BigInt(1),dx=BigInt(2);var XS=BigInt(5),YS=BigInt(8),Jd=BigInt("0x7fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffed"),ZS={p:Jd,n:BigInt("0x1000000000000000000000000000000014def9dea2f79cd65812631a5cf5d3ed"),h:YS,a:BigInt("0x7fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffec"),d:BigInt("0x52036cee2b6ffe738cc740797779e89800700a4d4141d8ab75eb4dca135978a3"),Gx:BigInt("0x216936d3cd6e53fec0a4e231fdd6dc5c692cc7609525a7b2c9562d608f25d51a"),Gy:BigInt("0x6666666666666666666666666666666666666666666666666666666666666658")};function JS(t){let e=BigInt(10),r=BigInt(20),o=BigInt(40),n=BigInt(80),s=Jd,i=t*t%s*t%s,l=Jr(i,dx,s)*i%s,f=Jr(l,Zd,s)*t%s,c=Jr(f,XS,s)*f%s,u=Jr(c,e,s)*c%s,p=Jr(u,r,s)*u%s,d=Jr(p,o,s)*p%s,g=Jr(d,n,s)*d%s,w=Jr(g,n,s)*d%s,y=Jr(w,e,s)*c%s;return{pow_p_5_8:Jr(y,dx,s)*t%s,b2:i}}function hx(t){return t[0]&=248,t[31]&=127,t[31]|=64,t}var px=BigInt("19681161376707505956807079304988542015446066515923890162744021073123829784752");function QS(t,e){let r=Jd,o=gt(e*e*e,r),n=gt(o*o*e,r),s=JS(t*n).pow_p_5_8,a=gt(t*o*s,r),i=gt(e*a*a,r),l=a,f=gt(a*px,r),c=i===t,u=i===gt(-t,r),p=i===gt(-t*px,r);return c&&(a=l),(u||p)&&(a=f),tx(a,r)&&(a=gt(-a,r)),{isValid:c||u,value:a}}var Qd=Of(ZS,{uvRatio:QS}),mx=Qd.Fp;function ev(t){let{y:e}=t;return mx.toBytes(mx.div(Zd+e,Zd-e))}function tv(t){let e=Qd.Fp.BYTES;return ot(t,e),hx(da(t.subarray(0,e))).slice(0,e)}function rv(t){return Bf(Qd,da,Object.assign({adjustScalarBytes:hx,toMontgomery:ev,toMontgomerySecret:tv,zip215:!0},t))}var fn=rv({});var Rf=(()=>{let t="0123456789abcdefea489fd61c02b753b8c052fdae3671947931dcbe265a40f8905724afe1bc683d2c6a0b834d75fe19c51fed4a0763928bdb7ec13950f4862a6fe9b308c2d714a5a2847615fb9e3cd0",e=new Uint8Array(256);for(let r=0;r<256;r++)e[r]=parseInt(t[r%160],16);return e})();var Mf=nn;var Lf=class{S;buffer;buffer32;words;finished=!1;destroyed=!1;length=0;pos=0;blockLen;outputLen;canXOF=!1;constructor(e,r,o){st(e),st(r),this.blockLen=e,this.outputLen=r,this.buffer=new Uint8Array(e),this.words=o||Uint32Array,this.buffer32=new this.words(this.buffer.buffer,0,e>>>2)}update(e){$t(this),ot(e);let{blockLen:r,buffer:o,buffer32:n}=this,s=e.length,a=e.byteOffset,i=e.buffer;for(let l=0;l<s;){this.pos===r&&(Mf(n),this.compress(n,0,!1),Mf(n),this.pos=0);let f=Math.min(r-this.pos,s-l),c=a+l;if(ua&&f===r&&!(c%4)&&l+f<s){let u=new this.words(i,c,Math.floor((s-l)/4));for(let p=0;l+r<s;p+=n.length,l+=r)this.length+=r,this.compress(u,p,!1);continue}o.set(l===0&&f===s?e:e.subarray(l,l+f),this.pos),this.pos+=f,this.length+=f,l+=f}return this}digestInto(e){if($t(this),co(e,this),e.byteOffset&3)throw new RangeError('"output" expected 4-byte aligned byteOffset, got '+e.byteOffset);let{pos:r,buffer32:o}=this;this.finished=!0,this.buffer.fill(0,r),Mf(o),this.compress(o,0,!0),Mf(o);let n=this.get(),s=e===this.buffer?o:vi(e),a=Math.floor(this.outputLen/4);for(let c=0;c<a;c++)s[c]=Cg(n[c]);let i=this.outputLen%4;if(!i)return;let l=a*4,f=n[a];for(let c=0;c<i;c++)e[l+c]=f>>>8*c}digest(){let{buffer:e,outputLen:r}=this;this.digestInto(e);let o=e.slice(0,r);return this.destroy(),o}_cloneInto(e){let{buffer:r,length:o,finished:n,destroyed:s,outputLen:a,pos:i}=this;return e||=new this.constructor({dkLen:a}),this.S&&e.S.set(this.S),e.buffer.set(r),e.destroyed=s,e.finished=n,e.length=o,e.pos=i,e.outputLen=a,e}clone(){return this._cloneInto()}};var xr={CHUNK_START:1,CHUNK_END:2,PARENT:4,ROOT:8,KEYED_HASH:16,DERIVE_KEY_CONTEXT:32,DERIVE_KEY_MATERIAL:64},ls=Ei.slice(),ov=new Int32Array(ls),nv=["dkLen","key","context"],Ii=nn;function ma(t,e,r,o,n,s,a,i,l){n|=0,s|=0,a|=0,i|=0;let f=r[0]|0,c=r[1]|0,u=r[2]|0,p=r[3]|0,d=r[4]|0,g=r[5]|0,w=r[6]|0,y=r[7]|0,S=1779033703,b=-1150833019,A=1013904242,k=-1521486534,T=n,E=s,O=a,P=i,W=t[e]|0,q=t[e+1]|0,M=t[e+2]|0,$=t[e+3]|0,F=t[e+4]|0,H=t[e+5]|0,z=t[e+6]|0,j=t[e+7]|0,N=t[e+8]|0,Q=t[e+9]|0,Z=t[e+10]|0,te=t[e+11]|0,se=t[e+12]|0,re=t[e+13]|0,G=t[e+14]|0,R=t[e+15]|0;for(let C=0,Y=0;C<4;C++)f=(f+W|0)+d|0,c=(c+M|0)+g|0,u=(u+F|0)+w|0,p=(p+z|0)+y|0,T^=f,T=T>>>16|T<<16,E^=c,E=E>>>16|E<<16,O^=u,O=O>>>16|O<<16,P^=p,P=P>>>16|P<<16,S=S+T|0,b=b+E|0,A=A+O|0,k=k+P|0,d^=S,d=d>>>12|d<<20,g^=b,g=g>>>12|g<<20,w^=A,w=w>>>12|w<<20,y^=k,y=y>>>12|y<<20,f=(f+q|0)+d|0,c=(c+$|0)+g|0,u=(u+H|0)+w|0,p=(p+j|0)+y|0,T^=f,T=T>>>8|T<<24,E^=c,E=E>>>8|E<<24,O^=u,O=O>>>8|O<<24,P^=p,P=P>>>8|P<<24,S=S+T|0,b=b+E|0,A=A+O|0,k=k+P|0,d^=S,d=d>>>7|d<<25,g^=b,g=g>>>7|g<<25,w^=A,w=w>>>7|w<<25,y^=k,y=y>>>7|y<<25,f=(f+N|0)+g|0,c=(c+Z|0)+w|0,u=(u+se|0)+y|0,p=(p+G|0)+d|0,P^=f,P=P>>>16|P<<16,T^=c,T=T>>>16|T<<16,E^=u,E=E>>>16|E<<16,O^=p,O=O>>>16|O<<16,A=A+P|0,k=k+T|0,S=S+E|0,b=b+O|0,g^=A,g=g>>>12|g<<20,w^=k,w=w>>>12|w<<20,y^=S,y=y>>>12|y<<20,d^=b,d=d>>>12|d<<20,f=(f+Q|0)+g|0,c=(c+te|0)+w|0,u=(u+re|0)+y|0,p=(p+R|0)+d|0,P^=f,P=P>>>8|P<<24,T^=c,T=T>>>8|T<<24,E^=u,E=E>>>8|E<<24,O^=p,O=O>>>8|O<<24,A=A+P|0,k=k+T|0,S=S+E|0,b=b+O|0,g^=A,g=g>>>7|g<<25,w^=k,w=w>>>7|w<<25,y^=S,y=y>>>7|y<<25,d^=b,d=d>>>7|d<<25,C<3&&(f=(f+M|0)+d|0,c=(c+$|0)+g|0,u=(u+j|0)+w|0,p=(p+F|0)+y|0,T^=f,T=T>>>16|T<<16,E^=c,E=E>>>16|E<<16,O^=u,O=O>>>16|O<<16,P^=p,P=P>>>16|P<<16,S=S+T|0,b=b+E|0,A=A+O|0,k=k+P|0,d^=S,d=d>>>12|d<<20,g^=b,g=g>>>12|g<<20,w^=A,w=w>>>12|w<<20,y^=k,y=y>>>12|y<<20,f=(f+z|0)+d|0,c=(c+Z|0)+g|0,u=(u+W|0)+w|0,p=(p+re|0)+y|0,T^=f,T=T>>>8|T<<24,E^=c,E=E>>>8|E<<24,O^=u,O=O>>>8|O<<24,P^=p,P=P>>>8|P<<24,S=S+T|0,b=b+E|0,A=A+O|0,k=k+P|0,d^=S,d=d>>>7|d<<25,g^=b,g=g>>>7|g<<25,w^=A,w=w>>>7|w<<25,y^=k,y=y>>>7|y<<25,f=(f+q|0)+g|0,c=(c+se|0)+w|0,u=(u+Q|0)+y|0,p=(p+R|0)+d|0,P^=f,P=P>>>16|P<<16,T^=c,T=T>>>16|T<<16,E^=u,E=E>>>16|E<<16,O^=p,O=O>>>16|O<<16,A=A+P|0,k=k+T|0,S=S+E|0,b=b+O|0,g^=A,g=g>>>12|g<<20,w^=k,w=w>>>12|w<<20,y^=S,y=y>>>12|y<<20,d^=b,d=d>>>12|d<<20,f=(f+te|0)+g|0,c=(c+H|0)+w|0,u=(u+G|0)+y|0,p=(p+N|0)+d|0,P^=f,P=P>>>8|P<<24,T^=c,T=T>>>8|T<<24,E^=u,E=E>>>8|E<<24,O^=p,O=O>>>8|O<<24,A=A+P|0,k=k+T|0,S=S+E|0,b=b+O|0,g^=A,g=g>>>7|g<<25,w^=k,w=w>>>7|w<<25,y^=S,y=y>>>7|y<<25,d^=b,d=d>>>7|d<<25,Y=W,W=$,$=se,se=te,te=Y,Y=q,q=F,F=re,re=R,R=Y,Y=M,M=Z,Z=Q,Q=H,H=Y,Y=z,z=j,j=G,G=N,N=Y);l&&(o[8]=S^r[0],o[9]=b^r[1],o[10]=A^r[2],o[11]=k^r[3],o[12]=T^r[4],o[13]=E^r[5],o[14]=O^r[6],o[15]=P^r[7]),o[0]=f^S,o[1]=c^b,o[2]=u^A,o[3]=p^k,o[4]=d^T,o[5]=g^E,o[6]=w^O,o[7]=y^P}var sv=new Int32Array(24),ep=!1;function gx(t,e,r,o){let n=0,s=8;for(;n+4<=r;n+=4,s++){let a=e+n;o[s]=t[a]|t[a+1]<<8|t[a+2]<<16|t[a+3]<<24}if(n<r){let a=0;for(let i=0;n<r;n++,i+=8)a|=t[e+n]<<i;o[s++]=a}for(;s<24;s++)o[s]=0}function av(t,e,r){let o=xr.CHUNK_START,n=ov,s=0;if(ua&&e>64&&!(t.byteOffset&3)){let l=new Int32Array(t.buffer,t.byteOffset,e>>>2);for(;e-s>64;s+=64,o=0,n=r)ma(l,s>>>2,n,r,0,0,64,o,!1)}else for(;e-s>64;s+=64,o=0,n=r)gx(t,s,64,r),ma(r,8,n,r,0,0,64,o,!1);let a=e-s;gx(t,s,a,r),ma(r,8,n,r,0,0,a,o|xr.CHUNK_END|xr.ROOT,!1);let i=new Uint8Array(32);for(let l=0;l<8;l++){let f=r[l],c=l*4;i[c]=f,i[c+1]=f>>>8,i[c+2]=f>>>16,i[c+3]=f>>>24}return i}function iv(t,e){let r=!ep,o=r?sv:new Int32Array(24);r&&(ep=!0);try{return av(t,e,o)}finally{for(let n=0;n<24;n++)o[n]=0;r&&(ep=!1)}}var tp=class t extends Lf{canXOF=!0;chunkPos=0;chunksDone=0;flags=0;IV;state;stack=[];posOut=0;bufferOut32=new Int32Array(16);bufferOut;chunkOut=0;enableXOF=!0;constructor(e,r=0){let o=e===void 0?void 0:rs({},e,"opts",nv);super(64,o===void 0||o.dkLen===void 0?32:o.dkLen,Int32Array);let n=o?.key,s=o?.context,a=s!==void 0;if(n!==void 0){if(a)throw new Error('cannot use both "key" and "context"');ot(n,32,"key");let i=Si(n);this.IV=vi(i),nn(this.IV),this.flags=r|xr.KEYED_HASH}else if(a){ot(s,void 0,"context");let i=s,l=new t({dkLen:32},xr.DERIVE_KEY_CONTEXT).update(i).digest();this.IV=vi(l),nn(this.IV),this.flags=r|xr.DERIVE_KEY_MATERIAL}else this.IV=ls,this.flags=r;this.state=new Int32Array(8),this.state.set(this.IV),this.bufferOut=Ag(this.bufferOut32)}get(){return[]}set(){}compress(e,r=0,o=!1){let n=this.flags;this.chunkPos||(n|=xr.CHUNK_START),(this.chunkPos===15||o)&&(n|=xr.CHUNK_END),o||(this.pos=this.blockLen);let s=this.chunksDone;if(ma(e,r,this.state,this.state,yf(s),xf(s),this.pos,n,!1),this.chunkPos+=1,this.chunkPos===16||o){let{IV:a,stack:i,buffer32:l}=this,f=this.state,c;for(let p=this.chunksDone+1;o||!(p&1);p=Math.floor(p/2)){let d=i.pop();if(!d)break;l.set(d,0),l.set(f,8),f.set(a),ma(l,0,f,f,0,0,64,this.flags|xr.PARENT,!1),c&&Be(c),c=d}this.chunksDone++,this.chunkPos=0,i.push(f);let u=c||new Int32Array(8);u.set(a),this.state=u}this.pos=0}_cloneInto(e){let r=!!e&&e.finished&&!e.destroyed;e=super._cloneInto(e);let{IV:o,flags:n,state:s,chunkPos:a,posOut:i,chunkOut:l,stack:f,chunksDone:c}=this;return e.state.set(s),e.stack=f.map(u=>Int32Array.from(u)),o===ls?(e.IV!==ls&&Be(e.IV),e.IV=ls):e.IV===ls?e.IV=o.slice():e.IV.set(o),e.flags=n,e.chunkPos=a,e.chunksDone=c,e.posOut=i,e.chunkOut=l,e.enableXOF=this.enableXOF,this.finished?e.bufferOut32.set(this.bufferOut32):r&&Be(e.bufferOut32),e}destroy(){this.destroyed=!0,Be(this.state,this.buffer32,this.bufferOut32),this.IV!==ls&&Be(this.IV),Be(...this.stack)}b2CompressOut(){let{state:e,pos:r,flags:o,buffer32:n,bufferOut32:s}=this,a=this.chunkOut++,i=yf(a),l=xf(a);Ii(n),ma(n,0,e,s,i,l,r,o,!0),Ii(n),Ii(s),this.posOut=0}finish(){if(this.finished)return;this.finished=!0,this.buffer.fill(0,this.pos);let e=this.flags|xr.ROOT;this.stack.length?(e|=xr.PARENT,Ii(this.buffer32),this.compress(this.buffer32,0,!0),Ii(this.buffer32),this.chunksDone=0,this.pos=this.blockLen):e|=(this.chunkPos?0:xr.CHUNK_START)|xr.CHUNK_END,this.flags=e,this.posOut=this.blockLen}writeInto(e){$t(this,!1),ot(e),this.finish();let{blockLen:r,bufferOut:o}=this;for(let n=0,s=e.length;n<s;){this.posOut>=r&&this.b2CompressOut();let a=Math.min(r-this.posOut,s-n);if(this.posOut===0&&a===r)e.set(o,n);else for(let i=0;i<a;i++)e[n+i]=o[this.posOut+i];this.posOut+=a,n+=a}return e}xofInto(e){if(!this.enableXOF)throw new Error("no XOF after digest()");return this.writeInto(e)}xof(e){return this.xofInto(new Uint8Array(on(e,"bytes")))}digestInto(e){if(co(e,this),this.finished)throw new Error("digest() was already called");this.enableXOF=!1,this.writeInto(e.length===this.outputLen?e:e.subarray(0,this.outputLen)),this.destroy()}digest(){return $t(this),gf(this)}},xo=Ai(Bg(t=>new tp(t)),1024,iv,!0);var np=t=>Object.freeze(t());function vx(t){return t instanceof Uint8Array||ArrayBuffer.isView(t)&&t.constructor.name==="Uint8Array"&&"BYTES_PER_ELEMENT"in t&&t.BYTES_PER_ELEMENT===1}function sp(t){if(!vx(t))throw new TypeError("Uint8Array expected")}function lv(t,e){return Array.isArray(e)?e.length===0?!0:t?e.every(r=>typeof r=="string"):e.every(r=>Number.isSafeInteger(r)):!1}function fv(t){if(typeof t!="function")throw new TypeError("function expected");return!0}function ha(t,e){if(typeof e!="string")throw new TypeError(`${t}: string expected`);return!0}function Uf(t,e="number"){if(typeof t!="number")throw new TypeError(`${e}: expected number, got ${typeof t}`);if(!Number.isSafeInteger(t))throw new RangeError(`${e}: expected safe integer, got ${t}`)}function xx(t,e){if(!lv(!1,e))throw new TypeError(`${t}: array of numbers expected`)}function uv(...t){let e=s=>s,r=(s,a)=>i=>s(a(i)),o=t.map(s=>s.encode).reduceRight(r,e),n=t.map(s=>s.decode).reduce(r,e);return{encode:o,decode:n}}var cv=(()=>{let t=[];for(let e=0;e<40;e++)t.push(2**e);return t})();function yx(t,e=t.length){let r=new Array(e);for(let o=0;o<e;o++)r[o]=t[o];return r}var bx=(()=>{try{let t=new TextDecoder;return t.decode(Uint8Array.of(65,48,43,127))==="A0+\x7F"?t:void 0}catch{return}})(),rp=8192;function dv(t){let e=t.length;if(bx!==void 0&&e>=12)return bx.decode(t);if(e<=rp)return String.fromCharCode.apply(null,t);let r="";for(let o=0;o<e;o+=rp)r+=String.fromCharCode.apply(null,t.subarray(o,o+rp));return r}function Ax(t){if(Uf(t),t<=0||t>8)throw new RangeError("radix2: bits should be in (0..8]");let e=cv[t]-1;return{encode:r=>{sp(r);let o=r.length,n=new Uint8Array(Math.ceil(o*8/t)),s=0,a=0,i=0;for(let l=0;l<o;)for(l+2<o?(s=s<<24|r[l]<<16|r[l+1]<<8|r[l+2],a+=24,l+=3):(s=(s<<8|r[l])&65535,a+=8,l++);a-=t,n[i++]=s>>a&e,!(a<t););return a>0&&(n[i]=s<<t-a&e),n},decode:r=>{let o=r.length,n=new Uint8Array(Math.floor(o*t/8)),s=0,a=0,i=0;for(let l=0;l<o;l++)for(s=(s<<t|r[l])&65535,a+=t;a>=8;a-=8)n[i++]=s>>a-8&255;if(s=s<<8-a&255,a>=t)throw new Error("Excess padding");if(s>0)throw new Error(`Non-zero padding: ${s}`);return n}}}function Tx(t,e){let r=t.length;if(r>128)throw new Error("alphabet: max 128 letters");let o=new Uint8Array(r),n=new Int8Array(128).fill(-1);for(let s=0;s<r;s++){let a=t.charCodeAt(s);if(t.codePointAt(s)!==a||a>127)throw new Error("alphabet: single-char ASCII letters only");o[s]=a,n[a]=s}if(e!==void 0)for(let s of Object.keys(e)){let a=s.charCodeAt(0),i=n[e[s].charCodeAt(0)];if(s.length!==1||a>127||i===void 0||i===-1)throw new Error(`alphabet: invalid alias ${s}`);n[a]=i}return{encode:s=>{let a=new Uint8Array(s.length);for(let i=0;i<s.length;i++){let l=s[i],f=o[l];if(f===void 0)throw new Error(`alphabet.encode: invalid digit ${l}`);a[i]=f}return dv(a)},decode:s=>{ha("decode",s);let a=s.length,i=new Uint8Array(a);for(let l=0;l<a;l++){let f=s.charCodeAt(l),c=f<128?n[f]:-1;if(c===-1)throw new Error(`Unknown letter "${s[l]}". Allowed: ${t}`);i[l]=c}return i}}}function pv(t,e="="){return Uf(t),ha("padding",e),{encode(r){for(;r.length*t%8;)r+=e;return r},decode(r){ha("decode",r);let o=r.length;if(o*t%8)throw new Error("padding: invalid length");for(;o>0&&r[o-1]===e;o--)if((o-1)*t%8===0)throw new Error("padding: excess padding");return r.slice(0,o)}}}function wx(t){return fv(t),function(...e){try{return t.apply(null,e)}catch{}}}var mv=typeof Uint8Array.from([]).toBase64=="function"&&typeof Uint8Array.fromBase64=="function",hv=/[\t\n\f\r ]/,gv=(t,e)=>{ha("base64",t);let r=e?"base64url":"base64";if(t.length>0&&hv.test(t))throw new Error("invalid base64");return Uint8Array.fromBase64(t,{alphabet:r,lastChunkHandling:"strict"})},xv=np(()=>uv(Ax(6),Tx("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"),pv(6)));var Ex=np(()=>mv?{encode(t){return sp(t),t.toBase64()},decode(t){return gv(t,!1)}}:xv);var op=Tx("qpzry9x8gf2tvdw0s3jn54khce6mua7l"),yv=/^[\x21-\x60\x7b-\x7e]+$/;function _x(t,e){for(let r=0;r<e.length;r++){let o=e.charCodeAt(r);if(o<33||o>126)throw new Error(`${t}: printable ASCII expected`)}}function bv(t){let e=t.length,r=new Uint8Array(e);for(let o=0;o<e;o++){let n=t[o];if(n<0||n>=32)throw new Error(`alphabet.encode: invalid digit ${n}`);r[o]=n}return r}var kx=[996825010,642813549,513874426,1027748829,705979059];function Fi(t){let e=t>>25,r=(t&33554431)<<5;for(let o=0;o<kx.length;o++)(e>>o&1)===1&&(r^=kx[o]);return r}function Sx(t,e,r=1){let o=t.length,n=1;for(let a=0;a<o;a++){let i=t.charCodeAt(a);if(i<33||i>126)throw new Error(`Invalid prefix (${t})`);n=Fi(n)^i>>5}n=Fi(n);for(let a=0;a<o;a++)n=Fi(n)^t.charCodeAt(a)&31;for(let a of e)n=Fi(n)^a;for(let a=0;a<6;a++)n=Fi(n);n^=r;let s=new Uint8Array(6);for(let a=0;a<6;a++)s[a]=n>>>5*(5-a)&31;return op.encode(s)}function wv(t){let e=t==="bech32"?1:734539939,r=Ax(5),o=u=>{sp(u);let p=u.length,d=new Array(Math.ceil(p*8/5)),g=0,w=0,y=0;for(let S=0;S<p;S++)for(g=g<<8|u[S],w+=8;w>=5;w-=5)d[y++]=g>>w-5&31;return w>0&&(d[y]=g<<5-w&31),d},n=u=>{xx("radix2.decode",u);let p=u.length,d=new Uint8Array(p);for(let g=0;g<p;g++){let w=u[g];if(w<0||w>=32)throw new Error(`convertRadix2: invalid word=${w}`);d[g]=w}return r.decode(d)},s=wx(n);function a(u,p,d=90){ha("bech32.encode prefix",u),d!==!1&&Uf(d,"limit"),vx(p)&&(p=yx(p)),xx("bech32.encode",p);let g=u.length;if(g===0)throw new TypeError(`Invalid prefix length ${g}`);let w=g+7+p.length;if(d!==!1&&w>d)throw new TypeError(`Length ${w} exceeds limit ${d}`);_x("bech32.encode prefix",u);let y=u.toLowerCase(),S=Sx(y,p,e);return`${y}1${op.encode(bv(p))}${S}`}function i(u,p=90){ha("bech32.decode input",u),p!==!1&&Uf(p,"limit");let d=u.length;if(d<8||p!==!1&&d>p)throw new TypeError(`invalid string length ${d}, expected (8..${p})`);let g=u.toLowerCase();if(u!==g&&!yv.test(u))throw _x("bech32.decode input",u),new Error("mixed-case string not allowed");let w=g.lastIndexOf("1");if(w===0||w===-1)throw new Error('invalid separator "1"');let y=g.slice(0,w),S=g.slice(w+1);if(S.length<6)throw new Error("invalid data length");let b=op.decode(S),A=yx(b,b.length-6),k=Sx(y,A,e);if(!S.endsWith(k))throw new Error(`Invalid checksum in ${u}`);return{prefix:y,words:A}}let l=wx(i);function f(u,p=90){let{prefix:d,words:g}=i(u,p);return{prefix:d,words:g,bytes:n(g)}}function c(u,p){return a(u,o(p))}return{encode:a,decode:i,encodeFromBytes:c,decodeToBytes:f,decodeUnsafe:l,fromWords:n,fromWordsUnsafe:s,toWords:o}}var Di=np(()=>wv("bech32m"));var _v="302e020100300506032b657004220420";function Cx(t){try{let{createPrivateKey:e,sign:r}=process.getBuiltinModule("node:crypto"),o=e({key:Buffer.from(he(Re(_v),t).buffer),format:"der",type:"pkcs8"});return n=>new Uint8Array(r(null,n,o))}catch{return}}function Ur(t){for(let e=Object.getPrototypeOf(t);e!==Object.prototype;e=Object.getPrototypeOf(e))for(let[r,{value:o,get:n,set:s}]of Object.entries(Object.getOwnPropertyDescriptors(e)))r==="constructor"||Object.hasOwn(t,r)||(typeof o=="function"?Object.defineProperty(t,r,{value:o.bind(t),configurable:!0,writable:!0}):n&&!s&&Object.defineProperty(t,r,{get:n.bind(t),configurable:!0}))}var Ae=(t,e)=>xo(e,{context:We(t)}),Se=(t,e)=>Uint8Array.from({length:t},(r,o)=>Number(BigInt(e)>>BigInt(8*o)&255n)),ga=class t{#e;#t;publicKey;constructor(e){Ur(this),this.#e=e,this.publicKey=fn.getPublicKey(e)}static make(){return new t(fn.utils.randomSecretKey())}static import(e){return new t(xa(e,"a secret key"))}export(){return le(this.#e)}address(e){return ba(this.publicKey,e)}sign(e){return this.#t??=Cx(this.#e)??(r=>fn.sign(r,this.#e)),this.#t(e)}};function xa(t,e){if(typeof t!="string"||!/^(0x)?[0-9a-f]{64}$/i.test(t))throw new L("invalid_value",`${e} has 64 hex digits`);return Re(t.slice(-64))}function Qt(t){if(Jt(t?.publicKey)&&t.publicKey.length===32&&typeof t.sign=="function")return Uint8Array.from(t.publicKey);throw new L("invalid_value","a signer has a `publicKey` of 32 bytes and a function `sign`, as a `Key` has")}async function ya(t,e,r){let[o,n]=[Ae(e,r),Qt(t)],s=await t.sign(o.slice(),{domain:e,record:r.slice()}),a=()=>Jt(s)&&s.length===64&&fn.verify(s,o,n,{zip215:!1});if(!(t instanceof ga)&&!a())throw new L("bad_signature","the signer's signature does not fit its public key; nothing was sent");return he(r,s)}var ba=(t,e)=>at(Ae("smt 2026-11-20 account address",t),e),Ni={value:"smt",development:"smtdev",test:"smttest"},at=(t,e)=>Di.encode(e,Di.toWords(t));function ue(t,e){let r=typeof t=="string"?Di.decodeUnsafe(t):void 0,o=r&&Di.fromWordsUnsafe(r.words);if(!r||!o||o.length!==32)throw new L("bad_address","this is no address: is it mistyped?");if(!Object.values(Ni).includes(r.prefix))throw new L("bad_address","this is no address, and may be a secret key: an address begins with smt1, smttest1 or smtdev1");if(e!==void 0&&r.prefix!==e)throw new L("bad_address",`the address belongs to another network: this one's addresses begin with ${e}1`);return o}var un=t=>t.slice(0,Math.max(t.lastIndexOf("1"),0)).toLowerCase();var kv=["Object","Uint8Array","RegExp","Date","Error","Map","Set","WeakMap","WeakSet","ArrayBuffer","SharedArrayBuffer","DataView","Promise","URL","HTMLElement","Int8Array","Uint8ClampedArray","Int16Array","Uint16Array","Int32Array","Uint32Array","Float32Array","Float64Array","BigInt64Array","BigUint64Array","Tagged","Number","String","Boolean","BigInt","Symbol"];function ap(t){if(t===null)return"null";if(t===void 0)return"undefined";if(t===!0||t===!1)return"boolean";let e=typeof t;if(e==="string"||e==="number"||e==="bigint"||e==="symbol")return e;if(e==="function")return"Function";if(Array.isArray(t))return"Array";if(t instanceof Uint8Array)return"Uint8Array";if(t.constructor===Object)return"Object";let r=Sv(t);return r||"Object"}function Sv(t){let e=Object.prototype.toString.call(t).slice(8,-1);if(kv.includes(e))return e}var I=class{constructor(e,r,o){this.major=e,this.majorEncoded=e<<5,this.name=r,this.terminal=o}toString(){return`Type[${this.major}].${this.name}`}compare(e){return this.major<e.major?-1:this.major>e.major?1:0}static equals(e,r){return e===r||e.major===r.major&&e.name===r.name}};I.uint=new I(0,"uint",!0);I.negint=new I(1,"negint",!0);I.bytes=new I(2,"bytes",!0);I.string=new I(3,"string",!0);I.array=new I(4,"array",!1);I.map=new I(5,"map",!1);I.tag=new I(6,"tag",!1);I.float=new I(7,"float",!0);I.false=new I(7,"false",!0);I.true=new I(7,"true",!0);I.null=new I(7,"null",!0);I.undefined=new I(7,"undefined",!0);I.break=new I(7,"break",!0);var oe=class{constructor(e,r,o){this.type=e,this.value=r,this.encodedLength=o,this.encodedBytes=void 0,this.byteValue=void 0}toString(){return`Token[${this.type}].${this.value}`}};var wa=class{constructor(){this.home=new Uint8Array(2048),this.buf=this.home,this.pos=0,this.start=0,this.segs=[],this.segLen=0}reset(){this.buf.length>this.home.length&&this.buf.length<=65536&&(this.home=this.buf),this.buf=this.home,this.pos=0,this.start=0,this.segs.length>0&&(this.segs=[],this.segLen=0)}grow(e){let r=this.pos-this.start;if(this.buf.length>=262144)r>0&&(this.segs.push(this.buf.subarray(this.start,this.pos)),this.segLen+=r),this.buf=new Uint8Array(e>262144?e:262144),this.pos=0,this.start=0;else{let o=this.buf.length*2;for(;o<r+e;)o*=2;let n=new Uint8Array(o);n.set(this.buf.subarray(this.start,this.pos)),this.buf=n,this.pos=r,this.start=0}}pushByte(e){this.pos>=this.buf.length&&this.grow(1),this.buf[this.pos++]=e}pushArr(e){let r=e.length;this.pos+r>this.buf.length&&this.grow(r);let o=this.buf,n=this.pos;for(let s=0;s<r;s++)o[n++]=e[s];this.pos=n}pushBytes(e){let r=e.length;if(r>=1024){this.pos>this.start&&(this.segs.push(this.buf.subarray(this.start,this.pos)),this.segLen+=this.pos-this.start),this.segs.push(e),this.segLen+=r,this.start=this.pos;return}this.pos+r>this.buf.length&&this.grow(r);let o=this.buf,n=this.pos;if(r<16)for(let s=0;s<r;s++)o[n++]=e[s];else o.set(e,n),n+=r;this.pos=n}push(e){Array.isArray(e)?this.pushArr(e):this.pushBytes(e)}toBytes(e=!1){let r;if(this.segs.length===0)r=new Uint8Array(this.buf.subarray(this.start,this.pos));else{r=new Uint8Array(this.segLen+(this.pos-this.start));let o=0;for(let n of this.segs)r.set(n,o),o+=n.length;r.set(this.buf.subarray(this.start,this.pos),o)}return e&&this.reset(),r}},fs=class{constructor(e){this.dest=e,this.cursor=0}reset(){this.cursor=0}pushByte(e){if(this.cursor>=this.dest.length)throw new Error("write out of bounds, destination buffer is too small");this.dest[this.cursor++]=e}push(e){if(this.cursor+e.length>this.dest.length)throw new Error("write out of bounds, destination buffer is too small");this.dest.set(e,this.cursor),this.cursor+=e.length}pushArr(e){let r=e.length;if(this.cursor+r>this.dest.length)throw new Error("write out of bounds, destination buffer is too small");let o=this.dest,n=this.cursor;for(let s=0;s<r;s++)o[n++]=e[s];this.cursor=n}pushBytes(e){this.push(e)}toBytes(e=!1){let r=this.dest.subarray(0,this.cursor);return e&&this.reset(),r}};var ce="CBOR decode error:",Ir="CBOR encode error:",Hi=[];Hi[23]=1;Hi[24]=2;Hi[25]=3;Hi[26]=5;Hi[27]=9;function Io(t,e,r){if(t.length-e<r)throw new Error(`${ce} not enough data for type`)}var xt=[24,256,65536,4294967296,BigInt("18446744073709551616")];function yr(t,e,r){Io(t,e,1);let o=t[e];if(r.strict===!0&&o<xt[0])throw new Error(`${ce} integer encoded in more bytes than necessary (strict decode)`);return o}function br(t,e,r){Io(t,e,2);let o=t[e]<<8|t[e+1];if(r.strict===!0&&o<xt[1])throw new Error(`${ce} integer encoded in more bytes than necessary (strict decode)`);return o}function wr(t,e,r){Io(t,e,4);let o=t[e]*16777216+(t[e+1]<<16)+(t[e+2]<<8)+t[e+3];if(r.strict===!0&&o<xt[2])throw new Error(`${ce} integer encoded in more bytes than necessary (strict decode)`);return o}function _r(t,e,r){Io(t,e,8);let o=t[e]*16777216+(t[e+1]<<16)+(t[e+2]<<8)+t[e+3],n=t[e+4]*16777216+(t[e+5]<<16)+(t[e+6]<<8)+t[e+7],s=(BigInt(o)<<BigInt(32))+BigInt(n);if(r.strict===!0&&s<xt[3])throw new Error(`${ce} integer encoded in more bytes than necessary (strict decode)`);if(s<=Number.MAX_SAFE_INTEGER)return Number(s);if(r.allowBigInt===!0)return s;throw new Error(`${ce} integers outside of the safe integer range are not supported`)}function Px(t,e,r,o){return new oe(I.uint,yr(t,e+1,o),2)}function Ox(t,e,r,o){return new oe(I.uint,br(t,e+1,o),3)}function Bx(t,e,r,o){return new oe(I.uint,wr(t,e+1,o),5)}function Rx(t,e,r,o){return new oe(I.uint,_r(t,e+1,o),9)}function yo(t,e){return vt(t,0,e.value)}function vt(t,e,r){if(r<xt[0]){let o=Number(r);t.pushByte(e|o)}else if(r<xt[1]){let o=Number(r);t.pushArr([e|24,o])}else if(r<xt[2]){let o=Number(r);t.pushArr([e|25,o>>>8,o&255])}else if(r<xt[3]){let o=Number(r);t.pushArr([e|26,o>>>24&255,o>>>16&255,o>>>8&255,o&255])}else{let o=BigInt(r);if(o<xt[4]){let n=[e|27,0,0,0,0,0,0,0],s=Number(o&BigInt(4294967295)),a=Number(o>>BigInt(32)&BigInt(4294967295));n[8]=s&255,s=s>>8,n[7]=s&255,s=s>>8,n[6]=s&255,s=s>>8,n[5]=s&255,n[4]=a&255,a=a>>8,n[3]=a&255,a=a>>8,n[2]=a&255,a=a>>8,n[1]=a&255,t.pushArr(n)}else throw new Error(`${Ir} encountered BigInt larger than allowable range`)}}yo.encodedSize=function(e){return vt.encodedSize(e.value)};vt.encodedSize=function(e){if(e<xt[0])return 1;if(e<xt[1])return 2;if(e<xt[2])return 3;if(e<xt[3])return 5;if(e>=xt[4])throw new Error(`${Ir} encountered BigInt larger than allowable range`);return 9};yo.compareTokens=function(e,r){return e.value<r.value?-1:e.value>r.value?1:0};function Mx(t,e,r,o){return new oe(I.negint,-1-yr(t,e+1,o),2)}function Lx(t,e,r,o){return new oe(I.negint,-1-br(t,e+1,o),3)}function Ux(t,e,r,o){return new oe(I.negint,-1-wr(t,e+1,o),5)}var ip=BigInt(-1),Ix=BigInt(1);function Fx(t,e,r,o){let n=_r(t,e+1,o);if(typeof n!="bigint"){let s=-1-n;if(s>=Number.MIN_SAFE_INTEGER)return new oe(I.negint,s,9)}if(o.allowBigInt!==!0)throw new Error(`${ce} integers outside of the safe integer range are not supported`);return new oe(I.negint,ip-BigInt(n),9)}function If(t,e){let r=e.value,o=typeof r=="bigint"?r*ip-Ix:r*-1-1;vt(t,e.type.majorEncoded,o)}If.encodedSize=function(e){let r=e.value,o=typeof r=="bigint"?r*ip-Ix:r*-1-1;if(o<xt[0])return 1;if(o<xt[1])return 2;if(o<xt[2])return 3;if(o<xt[3])return 5;if(o>=xt[4])throw new Error(`${Ir} encountered BigInt larger than allowable range`);return 9};If.compareTokens=function(e,r){return e.value<r.value?1:e.value>r.value?-1:0};var Nx=globalThis.process&&!globalThis.process.browser&&globalThis.Buffer&&typeof globalThis.Buffer.isBuffer=="function",Av=new TextEncoder;function lp(t){return Nx&&globalThis.Buffer.isBuffer(t)}function Hx(t){return t instanceof Uint8Array?lp(t)?new Uint8Array(t.buffer,t.byteOffset,t.byteLength):t:Uint8Array.from(t)}var Tv=24,Ev=200,qi=Nx?t=>t.length>=Tv?globalThis.Buffer.from(t):Dx(t):t=>t.length>=Ev?Av.encode(t):Dx(t),bo=t=>Uint8Array.from(t);function _a(t,e){if(lp(t)&&lp(e))return t.compare(e);for(let r=0;r<t.length;r++)if(t[r]!==e[r])return t[r]<e[r]?-1:1;return 0}function Dx(t){let e=[],r=0;for(let o=0;o<t.length;o++){let n=t.charCodeAt(o);n<128?e[r++]=n:n<2048?(e[r++]=n>>6|192,e[r++]=n&63|128):(n&64512)===55296&&o+1<t.length&&(t.charCodeAt(o+1)&64512)===56320?(n=65536+((n&1023)<<10)+(t.charCodeAt(++o)&1023),e[r++]=n>>18|240,e[r++]=n>>12&63|128,e[r++]=n>>6&63|128,e[r++]=n&63|128):(n>=55296&&n<=57343&&(n=65533),e[r++]=n>>12|224,e[r++]=n>>6&63|128,e[r++]=n&63|128)}return e}function ji(t,e,r,o){Io(t,e,r+o);let n=t.slice(e+r,e+r+o);return new oe(I.bytes,n,r+o)}function qx(t,e,r,o){return ji(t,e,1,r)}function jx(t,e,r,o){return ji(t,e,2,yr(t,e+1,o))}function $x(t,e,r,o){return ji(t,e,3,br(t,e+1,o))}function Wx(t,e,r,o){return ji(t,e,5,wr(t,e+1,o))}function Vx(t,e,r,o){let n=_r(t,e+1,o);if(typeof n=="bigint")throw new Error(`${ce} 64-bit integer bytes lengths not supported`);return ji(t,e,9,n)}function Ff(t){return t.encodedBytes===void 0&&(t.encodedBytes=I.equals(t.type,I.string)?qi(t.value):t.value),t.encodedBytes}function ka(t,e){let r=Ff(e);vt(t,e.type.majorEncoded,r.length),t.push(r)}ka.encodedSize=function(e){let r=Ff(e);return vt.encodedSize(r.length)+r.length};ka.compareTokens=function(e,r){return Cv(Ff(e),Ff(r))};function Cv(t,e){return t.length<e.length?-1:t.length>e.length?1:_a(t,e)}var Gx=new TextDecoder("utf-8",{ignoreBOM:!0}),Ov=new TextDecoder("utf-8",{ignoreBOM:!0,fatal:!0}),Bv=32;function Rv(t,e,r,o){if(r-e<Bv){let s="";for(let a=e;a<r;a++){let i=t[a];if(i&128)return o.rejectInvalidUtf8===!0?zx(t,e,r):Gx.decode(t.subarray(e,r));s+=String.fromCharCode(i)}return s}return o.rejectInvalidUtf8===!0?zx(t,e,r):Gx.decode(t.subarray(e,r))}function zx(t,e,r){try{return Ov.decode(t.subarray(e,r))}catch{throw new Error(`${ce} invalid UTF-8 in text string`)}}function $i(t,e,r,o,n){let s=r+o;Io(t,e,s);let a=new oe(I.string,Rv(t,e+r,e+s,n),s);return n.retainStringBytes===!0&&(a.byteValue=t.slice(e+r,e+s)),a}function Kx(t,e,r,o){return $i(t,e,1,r,o)}function Xx(t,e,r,o){return $i(t,e,2,yr(t,e+1,o),o)}function Yx(t,e,r,o){return $i(t,e,3,br(t,e+1,o),o)}function Zx(t,e,r,o){return $i(t,e,5,wr(t,e+1,o),o)}function Jx(t,e,r,o){let n=_r(t,e+1,o);if(typeof n=="bigint")throw new Error(`${ce} 64-bit integer string lengths not supported`);return $i(t,e,9,n,o)}var Qx=ka;function Sa(t,e,r,o){return new oe(I.array,o,r)}function ey(t,e,r,o){return Sa(t,e,1,r)}function ty(t,e,r,o){return Sa(t,e,2,yr(t,e+1,o))}function ry(t,e,r,o){return Sa(t,e,3,br(t,e+1,o))}function oy(t,e,r,o){return Sa(t,e,5,wr(t,e+1,o))}function ny(t,e,r,o){let n=_r(t,e+1,o);if(typeof n=="bigint")throw new Error(`${ce} 64-bit integer array lengths not supported`);return Sa(t,e,9,n)}function sy(t,e,r,o){if(o.allowIndefinite===!1)throw new Error(`${ce} indefinite length items not allowed`);return Sa(t,e,1,1/0)}function Df(t,e){vt(t,I.array.majorEncoded,e.value)}Df.compareTokens=yo.compareTokens;Df.encodedSize=function(e){return vt.encodedSize(e.value)};function va(t,e,r,o){return new oe(I.map,o,r)}function ay(t,e,r,o){return va(t,e,1,r)}function iy(t,e,r,o){return va(t,e,2,yr(t,e+1,o))}function ly(t,e,r,o){return va(t,e,3,br(t,e+1,o))}function fy(t,e,r,o){return va(t,e,5,wr(t,e+1,o))}function uy(t,e,r,o){let n=_r(t,e+1,o);if(typeof n=="bigint")throw new Error(`${ce} 64-bit integer map lengths not supported`);return va(t,e,9,n)}function cy(t,e,r,o){if(o.allowIndefinite===!1)throw new Error(`${ce} indefinite length items not allowed`);return va(t,e,1,1/0)}function Nf(t,e){vt(t,I.map.majorEncoded,e.value)}Nf.compareTokens=yo.compareTokens;Nf.encodedSize=function(e){return vt.encodedSize(e.value)};function dy(t,e,r,o){return new oe(I.tag,r,1)}function py(t,e,r,o){return new oe(I.tag,yr(t,e+1,o),2)}function my(t,e,r,o){return new oe(I.tag,br(t,e+1,o),3)}function hy(t,e,r,o){return new oe(I.tag,wr(t,e+1,o),5)}function gy(t,e,r,o){return new oe(I.tag,_r(t,e+1,o),9)}function Hf(t,e){vt(t,I.tag.majorEncoded,e.value)}Hf.compareTokens=yo.compareTokens;Hf.encodedSize=function(e){return vt.encodedSize(e.value)};var qf=20,jf=21,$f=22,Wf=23;function yy(t,e,r,o){if(o.allowUndefined===!1)throw new Error(`${ce} undefined values are not supported`);return o.coerceUndefinedToNull===!0?new oe(I.null,null,1):new oe(I.undefined,void 0,1)}function by(t,e,r,o){if(o.allowIndefinite===!1)throw new Error(`${ce} indefinite length items not allowed`);return new oe(I.break,void 0,1)}function fp(t,e,r){if(r){if(r.allowNaN===!1&&Number.isNaN(t))throw new Error(`${ce} NaN values are not supported`);if(r.allowInfinity===!1&&(t===1/0||t===-1/0))throw new Error(`${ce} Infinity values are not supported`)}return new oe(I.float,t,e)}function wy(t,e,r,o){return fp(Vf(t,e+1),3,o)}function _y(t,e,r,o){return fp(Gf(t,e+1),5,o)}function ky(t,e,r,o){return fp(Ay(t,e+1),9,o)}function Wi(t,e,r){let o=e.value;if(o===!1)t.pushByte(I.float.majorEncoded|qf);else if(o===!0)t.pushByte(I.float.majorEncoded|jf);else if(o===null)t.pushByte(I.float.majorEncoded|$f);else if(o===void 0)I.equals(e.type,I.break)||t.pushByte(I.float.majorEncoded|Wf);else{let n,s=!1;(!r||r.float64!==!0)&&(up(o),n=Vf(At,1),o===n||Number.isNaN(o)?(At[0]=249,t.pushBytes(At.slice(0,3)),s=!0):(cp(o),n=Gf(At,1),o===n&&(At[0]=250,t.pushBytes(At.slice(0,5)),s=!0))),s||(vy(o),n=Ay(At,1),At[0]=251,t.pushBytes(At.slice(0,9)))}}Wi.encodedSize=function(e,r){let o=e.value;if(o===void 0)return I.equals(e.type,I.break)?0:1;if(o===!1||o===!0||o===null)return 1;if(!r||r.float64!==!0){up(o);let n=Vf(At,1);if(o===n||Number.isNaN(o))return 3;if(cp(o),n=Gf(At,1),o===n)return 5}return 9};var Sy=new ArrayBuffer(9),Fr=new DataView(Sy,1),At=new Uint8Array(Sy,0);function up(t){if(t===1/0)Fr.setUint16(0,31744,!1);else if(t===-1/0)Fr.setUint16(0,64512,!1);else if(Number.isNaN(t))Fr.setUint16(0,32256,!1);else{Fr.setFloat32(0,t);let e=Fr.getUint32(0),r=(e&2139095040)>>23,o=e&8388607;if(r===255)Fr.setUint16(0,31744,!1);else if(r===0)Fr.setUint16(0,(e&2147483648)>>16|o>>13,!1);else{let n=r-127;n<-24?Fr.setUint16(0,0):n<-14?Fr.setUint16(0,(e&2147483648)>>16|(8388608|o)>>-1-n,!1):Fr.setUint16(0,(e&2147483648)>>16|n+15<<10|o>>13,!1)}}}function Vf(t,e){if(t.length-e<2)throw new Error(`${ce} not enough data for float16`);let r=(t[e]<<8)+t[e+1];if(r===31744)return 1/0;if(r===64512)return-1/0;if(r===32256)return NaN;let o=r>>10&31,n=r&1023,s;return o===0?s=n*2**-24:o!==31?s=(n+1024)*2**(o-25):s=n===0?1/0:NaN,r&32768?-s:s}function cp(t){Fr.setFloat32(0,t,!1)}function Gf(t,e){if(t.length-e<4)throw new Error(`${ce} not enough data for float32`);let r=(t.byteOffset||0)+e;return new DataView(t.buffer,r,4).getFloat32(0,!1)}function vy(t){Fr.setFloat64(0,t,!1)}function Ay(t,e){if(t.length-e<8)throw new Error(`${ce} not enough data for float64`);let r=(t.byteOffset||0)+e;return new DataView(t.buffer,r,8).getFloat64(0,!1)}function Fv(t,e){let r=t.value;if(r===!1)return Uint8Array.of(I.float.majorEncoded|qf);if(r===!0)return Uint8Array.of(I.float.majorEncoded|jf);if(r===null)return Uint8Array.of(I.float.majorEncoded|$f);if(r===void 0)return Uint8Array.of(I.float.majorEncoded|Wf);if(!e){if(up(r),r===Vf(At,1)||Number.isNaN(r))return At[0]=249,At.slice(0,3);if(cp(r),r===Gf(At,1))return At[0]=250,At.slice(0,5)}return vy(r),At[0]=251,At.slice(0,9)}function xy(t,e){let r=t,o=e?.float64===!0,n=o?r._keyBytesFloat64:r._keyBytes;if(n!==void 0)return n;let s=Fv(t,o);return o?r._keyBytesFloat64=s:r._keyBytes=s,s}Wi.compareTokens=function(e,r,o){let n=xy(e,o),s=xy(r,o);return n.length!==s.length?n.length<s.length?-1:1:_a(n,s)};function Ie(t,e,r){throw new Error(`${ce} encountered invalid minor (${r}) for major ${t[e]>>>5}`)}function zf(t){return()=>{throw new Error(`${ce} ${t}`)}}var ee=[];for(let t=0;t<=23;t++)ee[t]=Ie;ee[24]=Px;ee[25]=Ox;ee[26]=Bx;ee[27]=Rx;ee[28]=Ie;ee[29]=Ie;ee[30]=Ie;ee[31]=Ie;for(let t=32;t<=55;t++)ee[t]=Ie;ee[56]=Mx;ee[57]=Lx;ee[58]=Ux;ee[59]=Fx;ee[60]=Ie;ee[61]=Ie;ee[62]=Ie;ee[63]=Ie;for(let t=64;t<=87;t++)ee[t]=qx;ee[88]=jx;ee[89]=$x;ee[90]=Wx;ee[91]=Vx;ee[92]=Ie;ee[93]=Ie;ee[94]=Ie;ee[95]=zf("indefinite length bytes/strings are not supported");for(let t=96;t<=119;t++)ee[t]=Kx;ee[120]=Xx;ee[121]=Yx;ee[122]=Zx;ee[123]=Jx;ee[124]=Ie;ee[125]=Ie;ee[126]=Ie;ee[127]=zf("indefinite length bytes/strings are not supported");for(let t=128;t<=151;t++)ee[t]=ey;ee[152]=ty;ee[153]=ry;ee[154]=oy;ee[155]=ny;ee[156]=Ie;ee[157]=Ie;ee[158]=Ie;ee[159]=sy;for(let t=160;t<=183;t++)ee[t]=ay;ee[184]=iy;ee[185]=ly;ee[186]=fy;ee[187]=uy;ee[188]=Ie;ee[189]=Ie;ee[190]=Ie;ee[191]=cy;for(let t=192;t<=215;t++)ee[t]=dy;ee[216]=py;ee[217]=my;ee[218]=hy;ee[219]=gy;ee[220]=Ie;ee[221]=Ie;ee[222]=Ie;ee[223]=Ie;for(let t=224;t<=243;t++)ee[t]=zf("simple values are not supported");ee[244]=Ie;ee[245]=Ie;ee[246]=Ie;ee[247]=yy;ee[248]=zf("simple values are not supported");ee[249]=wy;ee[250]=_y;ee[251]=ky;ee[252]=Ie;ee[253]=Ie;ee[254]=Ie;ee[255]=by;var Qr=[];for(let t=0;t<24;t++)Qr[t]=new oe(I.uint,t,1);for(let t=-1;t>=-24;t--)Qr[31-t]=new oe(I.negint,t,1);Qr[64]=new oe(I.bytes,new Uint8Array(0),1);Qr[96]=new oe(I.string,"",1);Qr[128]=new oe(I.array,0,1);Qr[160]=new oe(I.map,0,1);Qr[244]=new oe(I.false,!1,1);Qr[245]=new oe(I.true,!0,1);Qr[246]=new oe(I.null,null,1);function dp(t){switch(t.type){case I.false:return bo([244]);case I.true:return bo([245]);case I.null:return bo([246]);case I.bytes:return t.value.length?void 0:bo([64]);case I.string:return t.value===""?bo([96]):void 0;case I.array:return t.value===0?bo([128]):void 0;case I.map:return t.value===0?bo([160]):void 0;case I.uint:return t.value<24?bo([Number(t.value)]):void 0;case I.negint:if(t.value>=-24)return bo([31-Number(t.value)])}}var Nv={float64:!1,mapSorter:pp,quickEncodeToken:dp},Ry=Object.freeze({mapSorter:jv,quickEncodeToken:dp});function Hv(){let t=[];return t[I.uint.major]=yo,t[I.negint.major]=If,t[I.bytes.major]=ka,t[I.string.major]=Qx,t[I.array.major]=Df,t[I.map.major]=Nf,t[I.tag.major]=Hf,t[I.float.major]=Wi,t}var cs=Hv(),Kf=new wa,Xf=!1,ds=class t{constructor(e,r){this.obj=e,this.parent=r}includes(e){let r=this;do if(r.obj===e)return!0;while(r=r.parent);return!1}static createCheck(e,r){if(e&&e.includes(r))throw new Error(`${Ir} object contains circular references`);return new t(r,e)}},cn={null:new oe(I.null,null),undefined:new oe(I.undefined,void 0),true:new oe(I.true,!0),false:new oe(I.false,!1),emptyArray:new oe(I.array,0),emptyMap:new oe(I.map,0)},or={number(t,e,r,o){return!Number.isInteger(t)||!Number.isSafeInteger(t)?new oe(I.float,t):t>=0?new oe(I.uint,t):new oe(I.negint,t)},bigint(t,e,r,o){return t>=BigInt(0)?new oe(I.uint,t):new oe(I.negint,t)},Uint8Array(t,e,r,o){return new oe(I.bytes,t)},string(t,e,r,o){return new oe(I.string,t)},boolean(t,e,r,o){return t?cn.true:cn.false},null(t,e,r,o){return cn.null},undefined(t,e,r,o){return cn.undefined},ArrayBuffer(t,e,r,o){return new oe(I.bytes,new Uint8Array(t))},DataView(t,e,r,o){return new oe(I.bytes,new Uint8Array(t.buffer,t.byteOffset,t.byteLength))},Array(t,e,r,o){if(!t.length)return r.addBreakTokens===!0?[cn.emptyArray,new oe(I.break)]:cn.emptyArray;o=ds.createCheck(o,t);let n=[],s=0;for(let a of t)n[s++]=pn(a,r,o);return r.addBreakTokens?[new oe(I.array,t.length),n,new oe(I.break)]:[new oe(I.array,t.length),n]},Object(t,e,r,o){let n=e!=="Object",s=n?t.keys():Object.keys(t),a=n?t.size:s.length,i;if(a){i=new Array(a),o=ds.createCheck(o,t);let l=!n&&r.ignoreUndefinedProperties,f=0;for(let c of s){let u=n?t.get(c):t[c];l&&u===void 0||(i[f++]=[pn(c,r,o),pn(u,r,o)])}f<a&&(i.length=f)}return i?.length?(qv(i,r),r.addBreakTokens?[new oe(I.map,i.length),i,new oe(I.break)]:[new oe(I.map,i.length),i]):r.addBreakTokens===!0?[cn.emptyMap,new oe(I.break)]:cn.emptyMap},Tagged(t,e,r,o){return[new oe(I.tag,t.tag),pn(t.value,r,o)]}};or.Map=or.Object;function Yf(t){return(e,r,o,n)=>{let s;try{s=t.call(e)}catch{throw new Error(`${Ir} unsupported type: ${r} (object only claims the tag via Symbol.toStringTag)`)}return pn(s,o,n)}}or.Number=Yf(Number.prototype.valueOf);or.String=Yf(String.prototype.valueOf);or.Boolean=Yf(Boolean.prototype.valueOf);or.BigInt=Yf(BigInt.prototype.valueOf);or.Buffer=or.Uint8Array;for(let t of"Uint8Clamped Uint16 Uint32 Int8 Int16 Int32 BigUint64 BigInt64 Float32 Float64".split(" "))or[`${t}Array`]=or.DataView;function pn(t,e={},r){let o=ap(t),n=e&&e.typeEncoders&&e.typeEncoders[o]||or[o];if(typeof n=="function"){let a=n(t,o,e,r);if(a!=null)return a}let s=or[o];if(!s)throw new Error(`${Ir} unsupported type: ${o}`);return s(t,o,e,r)}function qv(t,e){let r=e.mapSorter;r&&t.sort((o,n)=>r(o,n,e))}var Ty=!1;function pp(t,e,r){let o=Array.isArray(t[0])?t[0][0]:t[0],n=Array.isArray(e[0])?e[0][0]:e[0];if(o.type.major!==n.type.major)return o.type.compare(n.type);let s=o.type.major,a=cs[s].compareTokens(o,n,r);if(a===0){if(s<=I.string.major)throw new Error(`${Ir} duplicate map key`);Ty||(Ty=!0,console.warn("WARNING: complex key types used, CBOR key sorting guarantees are gone"))}return a}function jv(t,e){if(t[0]instanceof oe&&e[0]instanceof oe){let r=t[0],o=e[0];r._keyBytes||(r._keyBytes=Ey(r.value)),o._keyBytes||(o._keyBytes=Ey(o.value));let n=_a(r._keyBytes,o._keyBytes);if(n===0)throw new Error(`${Ir} duplicate map key`);return n}throw new Error("rfc8949MapSorter: complex key types are not supported yet")}function Ey(t){return Uy(t,cs,Ry)}function Aa(t,e,r,o){if(Array.isArray(e))for(let n of e)Aa(t,n,r,o);else r[e.type.major](t,e,o)}var Cy=I.uint.majorEncoded,Py=I.negint.majorEncoded,$v=I.bytes.majorEncoded,My=I.string.majorEncoded,Oy=I.array.majorEncoded,dn=I.map.majorEncoded,Wv=I.float.majorEncoded|qf,Vv=I.float.majorEncoded|jf,Gv=I.float.majorEncoded|$f,zv=I.float.majorEncoded|Wf,Kv=BigInt(-1),Xv=BigInt(1);function eo(t,e,r){r<24?t.pushByte(e|Number(r)):vt(t,e,r)}function Yv(t){return t.addBreakTokens!==!0}function Ly(t,e){return t.length-e.length||(t<e?-1:t>e?1:0)}function Zv(t,e){return Ly(t[0],e[0])}var Jv=256,Qv=16;function By(t,e,r,o,n){let s=qi(e);eo(t,My,s.length),Array.isArray(s)?t.pushArr(s):t.pushBytes(s),Vi(t,r,o,n)}function eA(t,e,r,o,n){let s=r.length;for(let l=0;l<s;l++){let f=r[l];if(f.length>Jv)return!1;for(let c=0;c<f.length;c++)if(f.charCodeAt(c)>127)return!1}if(s===0)return t.pushByte(dn),!0;n=ds.createCheck(n,e);let a=o.ignoreUndefinedProperties,i=0;if(s<=Qv){let l=new Array(s),f=new Array(s);for(let c=0;c<s;c++){let u=r[c],p=e[u];if(a&&p===void 0)continue;let d=i++;for(;d>0&&Ly(l[d-1],u)>0;)l[d]=l[d-1],f[d]=f[d-1],d--;l[d]=u,f[d]=p}if(i===0)return t.pushByte(dn),!0;eo(t,dn,i);for(let c=0;c<i;c++)By(t,l[c],f[c],o,n)}else{let l=[];for(let f=0;f<s;f++){let c=r[f],u=e[c];a&&u===void 0||l.push([c,u])}if(l.sort(Zv),i=l.length,i===0)return t.pushByte(dn),!0;eo(t,dn,i);for(let f=0;f<i;f++)By(t,l[f][0],l[f][1],o,n)}return!0}function tA(t,e,r,o,n,s){let a=r==="Map",i=a?e.keys():s||Object.keys(e),l=a?e.size:i.length;if(!l){t.pushByte(dn);return}n=ds.createCheck(n,e);let f=!a&&o.ignoreUndefinedProperties,c=new Array(l),u=0;for(let p of i){let d=a?e.get(p):e[p];f&&d===void 0||(c[u++]=[pn(p,o,n),d])}if(u===0){t.pushByte(dn);return}u<l&&(c.length=u),c.sort((p,d)=>pp(p,d,o)),eo(t,dn,u);for(let[p,d]of c)Aa(t,p,cs,o),Vi(t,d,o,n)}function Vi(t,e,r,o){let n=ap(e),s=r.typeEncoders&&r.typeEncoders[n];if(s){let a=s(e,n,r,o);if(a!=null){Aa(t,a,cs,r);return}}switch(n){case"null":t.pushByte(Gv);return;case"undefined":t.pushByte(zv);return;case"boolean":t.pushByte(e?Vv:Wv);return;case"number":!Number.isInteger(e)||!Number.isSafeInteger(e)?Wi(t,new oe(I.float,e),r):e>=0?eo(t,Cy,e):eo(t,Py,e*-1-1);return;case"bigint":e>=BigInt(0)?eo(t,Cy,e):eo(t,Py,e*Kv-Xv);return;case"string":{let a=qi(e);eo(t,My,a.length),Array.isArray(a)?t.pushArr(a):t.pushBytes(a);return}case"Uint8Array":eo(t,$v,e.length),t.pushBytes(e);return;case"Array":if(!e.length){t.pushByte(Oy);return}o=ds.createCheck(o,e),eo(t,Oy,e.length);for(let a of e)Vi(t,a,r,o);return;case"Object":case"Map":if(r.mapSorter===pp){let a=n==="Object"?Object.keys(e):void 0;if(a!==void 0&&!(r.typeEncoders&&r.typeEncoders.string)&&eA(t,e,a,r,o))return;tA(t,e,n,r,o,a)}else{let a=or.Object(e,n,r,o);Aa(t,a,cs,r)}return;default:{let a=or[n];if(!a)throw new Error(`${Ir} unsupported type: ${n}`);let i=a(e,n,r,o);Aa(t,i,cs,r)}}}function Uy(t,e,r,o){let n=o!==void 0,s=pn(t,r);if(!Array.isArray(s)&&r.quickEncodeToken){let i=r.quickEncodeToken(s);if(i){if(n){let f=new fs(o);return f.pushBytes(i),f.toBytes()}return i}let l=e[s.type.major];if(l.encodedSize){let f=l.encodedSize(s,r);if(n){let p=new fs(o);return l(p,s,r),p.toBytes()}let c=new Uint8Array(f),u=new fs(c);if(l(u,s,r),u.cursor!==f)throw new Error(`Unexpected error: pre-calculated length for ${s} was wrong`);return c}}let a=n?new fs(o):Xf?new wa:Kf;return a.reset(),Aa(a,s,e,r),a.toBytes(!0)}function mp(t,e){if(e=Object.assign({},Nv,e),Yv(e)){if(Xf){let r=new wa;return Vi(r,t,e,void 0),r.toBytes()}Xf=!0;try{return Kf.reset(),Vi(Kf,t,e,void 0),Kf.toBytes(!0)}finally{Xf=!1}}return Uy(t,cs,e)}var rA={strict:!1,allowIndefinite:!0,allowUndefined:!0,allowBigInt:!0},Zf=class{constructor(e,r={}){this._pos=0,this.data=e,this.options=r}pos(){return this._pos}done(){return this._pos>=this.data.length}next(){let e=this.data[this._pos],r=Qr[e];if(r===void 0){let o=ee[e];if(!o)throw e===void 0?new Error(`${ce} not enough data`):new Error(`${ce} no decoder for major type ${e>>>5} (byte 0x${e.toString(16).padStart(2,"0")})`);let n=e&31;r=o(this.data,this._pos,n,this.options)}return this._pos+=r.encodedLength,r}},mn=Symbol.for("DONE"),hn=Symbol.for("BREAK");function oA(t,e,r){let o=[];for(let n=0;n<t.value;n++){let s=gn(e,r);if(s===hn){if(t.value===1/0)break;throw new Error(`${ce} got unexpected break to lengthed array`)}if(s===mn)throw new Error(`${ce} found array but not enough entries (got ${n}, expected ${t.value})`);o[n]=s}return o}function nA(t,e,r){let o=r.useMaps===!0,n=r.rejectDuplicateMapKeys===!0,s=o?void 0:{},a=o?new Map:void 0;for(let i=0;i<t.value;i++){let l=gn(e,r);if(l===hn){if(t.value===1/0)break;throw new Error(`${ce} got unexpected break to lengthed map`)}if(l===mn)throw new Error(`${ce} found map but not enough entries (got ${i} [no key], expected ${t.value})`);if(!o&&typeof l!="string")throw new Error(`${ce} non-string keys not supported (got ${typeof l})`);if(n&&(o&&a.has(l)||!o&&Object.hasOwn(s,l)))throw new Error(`${ce} found repeat map key "${l}"`);let f=gn(e,r);if(f===mn)throw new Error(`${ce} found map but not enough entries (got ${i} [no value], expected ${t.value})`);if(f===hn)throw new Error(`${ce} got unexpected break to map value`);o?a.set(l,f):l==="__proto__"?Object.defineProperty(s,l,{value:f,configurable:!0,enumerable:!0,writable:!0}):s[l]=f}return o?a:s}function*sA(t,e,r){let o=t.value>1&&r.rejectDuplicateMapKeys===!0?new Set:void 0;for(let n=0;n<t.value;n++){let s=gn(e,r);if(s===hn){if(t.value===1/0)break;throw new Error(`${ce} got unexpected break to lengthed map`)}if(s===mn)throw new Error(`${ce} found map but not enough entries (got ${n} [no key], expected ${t.value})`);if(o&&o.add(s).size!==n+1)throw new Error(`${ce} found repeat map key`);let a=gn(e,r);if(a===mn)throw new Error(`${ce} found map but not enough entries (got ${n} [no value], expected ${t.value})`);if(a===hn)throw new Error(`${ce} got unexpected break to map value`);yield[s,a]}}function aA(t,e){let r=function(){if(r._called)throw new Error(`${ce} tag decode() may only be called once`);r._called=!0;let o=gn(t,e);if(o===mn)throw new Error(`${ce} tag content missing`);if(o===hn)throw new Error(`${ce} got unexpected break in tag content`);return o};return r.entries=function(){if(r._called)throw new Error(`${ce} tag decode() may only be called once`);if(r._called=!0,t.done())throw new Error(`${ce} tag content missing`);let o=t.next();if(!I.equals(o.type,I.map))throw new Error(`${ce} entries() requires map content, got ${o.type.name}`);let n=[];for(let s of sA(o,t,e))n.push(s);return n},r._called=!1,r}function gn(t,e){if(t.done())return mn;let r=t.next();if(I.equals(r.type,I.break))return hn;if(r.type.terminal)return r.value;if(I.equals(r.type,I.array))return oA(r,t,e);if(I.equals(r.type,I.map))return nA(r,t,e);if(I.equals(r.type,I.tag)){if(e.tags&&typeof e.tags[r.value]=="function"){let o=aA(t,e),n=e.tags[r.value](o);if(!o._called)throw new Error(`${ce} tag decoder must call decode() or entries()`);return n}throw new Error(`${ce} tag not supported (${r.value})`)}throw new Error("unsupported")}function Iy(t,e){if(!(t instanceof Uint8Array))throw new Error(`${ce} data to decode must be a Uint8Array`);e=Object.assign({},rA,e);let r=Hx(t),o=e.tokenizer||new Zf(r,e),n=gn(o,e);if(n===mn)throw new Error(`${ce} did not find any content to decode`);if(n===hn)throw new Error(`${ce} got unexpected break`);return[n,t.subarray(o.pos())]}function hp(t,e){let[r,o]=Iy(t,e);if(o.length>0)throw new Error(`${ce} too many terminals, data makes no sense`);return r}var Jf=class t{constructor(e,r){if(typeof e!="number"||!Number.isInteger(e)||e<0)throw new TypeError("Tagged: tag must be a non-negative integer");this.tag=e,this.value=r}static decoder(e){return r=>new t(e,r())}static preserve(...e){let r={};for(let o of e)r[o]=t.decoder(o);return r}};Object.defineProperty(Jf.prototype,Symbol.toStringTag,{value:"Tagged"});var Qf=class{constructor(e){this.value=e}value},lA=({value:t})=>new oe(I.float,Number.isNaN(t)?NaN:t);function Fo(t){return Uint8Array.from(mp(t,{float64:!0,typeEncoders:{Object:lA}}))}function Do(t){return Fy(hp(t,{allowIndefinite:!1,allowUndefined:!1,useMaps:!0}))}function Fy(t){if(t instanceof Map)throw new Error("programs use no maps");return Array.isArray(t)?t.map(Fy):t}function fA(t){let e=0;if(t.length!==80)throw new Error("grainLFRS: wrong state length, should be 80 bits");let r=()=>{let o=s=>t[(e+s)%80],n=o(62)^o(51)^o(38)^o(23)^o(13)^o(0);return t[e]=n,e=++e%80,!!n};for(let o=0;o<160;o++)r();return()=>{for(;;){let o=r(),n=r();if(o)return n}}}function gp(t){gr(t,{},{},"opts");let e=Ee(t,"Fp");Uo(e),gr(t,{t:"number",roundsFull:"number",roundsPartial:"number"},{isSboxInverse:"boolean"});for(let o of["t","roundsFull","roundsPartial"])if(go(t[o],o),t[o]<1)throw new RangeError("invalid number "+o);let r=t.roundsFull;if(r&1)throw new Error("roundsFull is not even"+r)}function uA(t){gp(t);let e=Ee(t,"Fp"),r=Bi(e.ORDER),o=Array(80).fill(1),n=0,s=(f,c)=>{for(let u=c-1;u>=0;u--)o[n++]=Number($g(f,u))},a=BigInt(0),i=BigInt(1);s(i,2),s(Ee(t,"isSboxInverse")?i:a,4),s(BigInt(r),12),s(BigInt(t.t),12),s(BigInt(t.roundsFull),10),s(BigInt(t.roundsPartial),10);let l=fA(o);return(f,c)=>{let u=[];for(let p=0;p<f;p++)for(;;){let d=a;for(let g=0;g<r;g++)d<<=i,l()&&(d|=i);if(!(c&&d>=e.ORDER)){u.push(e.create(d));break}}return u}}function Dy(t,e=0){gp(t);let{t:r,roundsFull:o,roundsPartial:n}=t,s=Ee(t,"Fp");go(e,"skipMDS");let a=o+n,i=uA(t),l=[];for(let p=0;p<a;p++)l.push(i(r,!0));if(e>0)for(let p=0;p<e;p++)i(2*r,!1);let f=i(r,!1),c=i(r,!1),u=[];for(let p=0;p<r;p++){let d=[];for(let g=0;g<r;g++){let w=s.add(f[p],c[g]);if(s.is0(w))throw new Error(`Error generating MDS matrix: xs[${p}] + ys[${g}] resulted in zero.`);d.push(w)}u.push(pa(s,d,!0))}return{roundConstants:l,mds:u}}function cA(t){gp(t);let e=Ee(t,"Fp"),r=Ee(t,"mds"),o=Ee(t,"reversePartialPowIdx"),n=Ee(t,"roundConstants"),s=Ee(t,"isSboxInverse"),a=Ee(t,"sboxPower"),{roundsFull:i,roundsPartial:l,t:f}=t;if(s)throw new RangeError("isSboxInverse is not supported by poseidon permutation");if(ss(r,"opts.mds"),r.length!==f)throw new Error("Poseidon: invalid MDS matrix");let c=r.map((y,S)=>{if(ss(y,"opts.mds["+S+"]"),y.length!==f)throw new Error('"opts.mds['+S+']" expected length '+f+", got "+y.length);return y.map((b,A)=>{if(typeof b!="bigint")throw new Error('"opts.mds['+S+"]["+A+']" expected bigint, got type='+typeof b);return e.create(b)})});if(o!==void 0&&typeof o!="boolean")throw new Error("invalid param reversePartialPowIdx="+o);if(i&1)throw new Error("roundsFull is not even"+i);let u=i+l;if(!Array.isArray(n)||n.length!==u)throw new Error("Poseidon: invalid round constants");let p=n.map(y=>{if(!Array.isArray(y)||y.length!==f)throw new Error("invalid round constants");return y.map(S=>{if(typeof S!="bigint"||!e.isValid(S))throw new Error("invalid round constant");return e.create(S)})}),d=y=>Object.freeze(y.map(S=>Object.freeze(S)));if(!a||![3,5,7,17].includes(a))throw new Error("invalid sboxPower");let g=BigInt(a),w=y=>rx(e,y,g);return a===3?w=y=>e.mul(e.sqrN(y),y):a===5&&(w=y=>e.mul(e.sqrN(e.sqrN(y)),y)),Object.freeze({...t,Fp:e,sboxPower:a,rounds:u,sboxFn:w,roundConstants:d(p),mds:d(c)})}function Ny(t){let e=cA(t),{Fp:r,mds:o,roundConstants:n,rounds:s,roundsPartial:a,sboxFn:i,t:l}=e,f=e.roundsFull/2,c=Ee(e,"reversePartialPowIdx")?l-1:0,u=(d,g,w)=>{let y=n[w];return g?d=d.map((S,b)=>i(r.add(S,y[b]))):(d=d.map((S,b)=>r.add(S,y[b])),d[c]=i(d[c])),d=o.map(S=>r.create(S.reduce((b,A,k)=>r.addN(b,r.mulN(A,d[k])),r.ZERO))),d},p=function(g){if(!Array.isArray(g)||g.length!==l)throw new Error("invalid values, expected array of bigints with length "+l);g=g.slice();for(let y=0;y<g.length;y++){let S=g[y];if(typeof S!="bigint")throw new TypeError('"values['+y+']" expected bigint, got type='+typeof S);g[y]=r.create(S)}let w=0;for(let y=0;y<f;y++)g=u(g,!0,w++);for(let y=0;y<a;y++)g=u(g,!1,w++);for(let y=0;y<f;y++)g=u(g,!0,w++);if(w!==s)throw new Error("invalid number of rounds");return g};return Object.defineProperty(p,"roundConstants",{value:n,enumerable:!0}),p}var Gi=new Int32Array(8),xp=class{canXOF=!1;finished=!1;length=0;pos=0;destroyed=!1;buffer;view;salt;blockLen;outputLen;lengthFlag;counterLen;constants;constructor(e,r,o,n,s,a,i={}){i=rs({},i,"opts",["salt"]);let{salt:l}=i;if(this.blockLen=e,this.outputLen=r,this.lengthFlag=o,this.counterLen=n,this.buffer=new Uint8Array(e),this.view=po(this.buffer),l!==void 0){let f=l;ot(f,4*s,"salt");let c=this.salt=new Int32Array(s),u=po(f);this.constants=a.slice();for(let p=0,d=0;p<c.length;p++,d+=4)c[p]=u.getInt32(d,!1),this.constants[p]^=c[p]}else this.salt=Gi,this.constants=a}update(e){$t(this),ot(e);let{view:r,buffer:o,blockLen:n}=this,s=e.length,a;for(let i=0;i<s;){let l=Math.min(n-this.pos,s-i);if(l===n){for(a||(a=po(e));n<=s-i;i+=n)this.length+=n,this.compress(a,i);continue}o.set(i===0&&l===s?e:e.subarray(i,i+l),this.pos),this.pos+=l,i+=l,this.pos===n&&(this.length+=n,this.compress(r,0,!0),this.pos=0)}return this}destroy(){this.destroyed=!0,Be(this.buffer),this.length=0,this.pos=0,this.salt!==Gi&&Be(this.salt,this.constants)}_cloneIntoMeta(e){let{buffer:r,length:o,finished:n,destroyed:s,constants:a,salt:i,pos:l}=this;return l?e.buffer.set(r):(e.destroyed||!e.finished&&(e.length||e.pos))&&Be(e.buffer),i===Gi?(e.constants=a,e.salt=Gi):e.salt===Gi?(e.constants=a.slice(),e.salt=i.slice()):(e.constants.set(a),e.salt.set(i)),e.destroyed=s,e.finished=n,e.length=o,e.pos=l,e}clone(){return this._cloneInto()}digestInto(e){$t(this),co(e,this),this.finished=!0;let{buffer:r,blockLen:o,counterLen:n,lengthFlag:s,view:a}=this;r.fill(0,this.pos);let i=(this.length+this.pos)*8,l=o-n-1;r[this.pos]|=128,this.length+=this.pos,this.pos>l&&(this.compress(a,0),Be(r),this.pos=0),r[l]|=s,bf(a,o-8,i,!1),this.compress(a,0,this.pos!==0),Be(r);let f=e===r?a:po(e),c=this.get();for(let u=0;u<this.outputLen/4;++u)f.setUint32(u*4,c[u])}digest(){let{buffer:e,outputLen:r}=this;this.digestInto(e);let o=e.slice(0,r);return this.destroy(),o}},dA=Int32Array.from([608135816,2242054355,320440878,57701188,2752067618,698298832,137296536,3964562569,1160258022,953160567,3193202383,887688300,3232508343,3380367581,1065670069,3041331479]),yp=(()=>{let t=new Int32Array(32);return t.set(dA),t.set([2450970073,2306472731,3509652390,2564797868,805139163,3491422135,3101798381,1780907670,3128725573,4046225305,614570311,3012652279,134345442,2240740374,1667834072,1901547113],16),t})();var pA=Int32Array.from(Ci);var mA=new Int32Array(32),hA=(()=>{let t=new Uint8Array(256);for(let e=0;e<256;e++)t[e]=Rf[e]<<1;return t})(),gA=(()=>{let t=new Int32Array(512);for(let e=0;e<256;e++)t[2*e]=yp[2*Rf[e^1]],t[2*e+1]=yp[2*Rf[e^1]+1];return t})(),bp=class extends xp{S;constructor(e,r,o,n={}){super(128,e,o,16,8,yp,n),this.S=r.slice()}get(){return this.S}_cloneInto(e){return(e||=new this.constructor).S.set(this.S),this._cloneIntoMeta(e)}destroy(){super.destroy(),Be(this.S)}compress(e,r,o=!0){let n=mA,s=this.S;for(let me=0;me<32;me++)n[me]=e.getInt32(r+4*me,!1);let a=s[0],i=s[1],l=s[2],f=s[3],c=s[4],u=s[5],p=s[6],d=s[7],g=s[8],w=s[9],y=s[10],S=s[11],b=s[12],A=s[13],k=s[14],T=s[15],E=this.constants,O=E[0],P=E[1],W=E[2],q=E[3],M=E[4],$=E[5],F=E[6],H=E[7],z=E[8],j=E[9],N=E[10],Q=E[11],Z=E[12],te=E[13],se=E[14],re=E[15];if(o){let me=this.length*8,xe=me/4294967296|0,lr=me|0;z^=xe,j^=lr,N^=xe,Q^=lr}let G=0,R=0,C=0,Y=0,D=hA,ye=gA;for(let me=0,xe=0;me<256;me+=16,xe+=32)Y=D[me],C=i+w|0,R=+(C>>>0<i>>>0),G=n[Y+1]^ye[xe+1],i=C+G|0,R=R+ +(i>>>0<C>>>0)|0,a=((a+g|0)+(n[Y]^ye[xe])|0)+R|0,R=z^a,z=j^i,j=R,C=P+j|0,O=(O+z|0)+ +(C>>>0<P>>>0)|0,P=C,R=g^O,C=w^P,g=R>>>25|C<<7,w=C>>>25|R<<7,Y=D[me+1],C=i+w|0,R=+(C>>>0<i>>>0),G=n[Y+1]^ye[xe+2+1],i=C+G|0,R=R+ +(i>>>0<C>>>0)|0,a=((a+g|0)+(n[Y]^ye[xe+2])|0)+R|0,R=z^a,C=j^i,z=R>>>16|C<<16,j=C>>>16|R<<16,C=P+j|0,O=(O+z|0)+ +(C>>>0<P>>>0)|0,P=C,R=g^O,C=w^P,g=R>>>11|C<<21,w=C>>>11|R<<21,Y=D[me+2],C=f+S|0,R=+(C>>>0<f>>>0),G=n[Y+1]^ye[xe+4+1],f=C+G|0,R=R+ +(f>>>0<C>>>0)|0,l=((l+y|0)+(n[Y]^ye[xe+4])|0)+R|0,R=N^l,N=Q^f,Q=R,C=q+Q|0,W=(W+N|0)+ +(C>>>0<q>>>0)|0,q=C,R=y^W,C=S^q,y=R>>>25|C<<7,S=C>>>25|R<<7,Y=D[me+3],C=f+S|0,R=+(C>>>0<f>>>0),G=n[Y+1]^ye[xe+6+1],f=C+G|0,R=R+ +(f>>>0<C>>>0)|0,l=((l+y|0)+(n[Y]^ye[xe+6])|0)+R|0,R=N^l,C=Q^f,N=R>>>16|C<<16,Q=C>>>16|R<<16,C=q+Q|0,W=(W+N|0)+ +(C>>>0<q>>>0)|0,q=C,R=y^W,C=S^q,y=R>>>11|C<<21,S=C>>>11|R<<21,Y=D[me+4],C=u+A|0,R=+(C>>>0<u>>>0),G=n[Y+1]^ye[xe+8+1],u=C+G|0,R=R+ +(u>>>0<C>>>0)|0,c=((c+b|0)+(n[Y]^ye[xe+8])|0)+R|0,R=Z^c,Z=te^u,te=R,C=$+te|0,M=(M+Z|0)+ +(C>>>0<$>>>0)|0,$=C,R=b^M,C=A^$,b=R>>>25|C<<7,A=C>>>25|R<<7,Y=D[me+5],C=u+A|0,R=+(C>>>0<u>>>0),G=n[Y+1]^ye[xe+10+1],u=C+G|0,R=R+ +(u>>>0<C>>>0)|0,c=((c+b|0)+(n[Y]^ye[xe+10])|0)+R|0,R=Z^c,C=te^u,Z=R>>>16|C<<16,te=C>>>16|R<<16,C=$+te|0,M=(M+Z|0)+ +(C>>>0<$>>>0)|0,$=C,R=b^M,C=A^$,b=R>>>11|C<<21,A=C>>>11|R<<21,Y=D[me+6],C=d+T|0,R=+(C>>>0<d>>>0),G=n[Y+1]^ye[xe+12+1],d=C+G|0,R=R+ +(d>>>0<C>>>0)|0,p=((p+k|0)+(n[Y]^ye[xe+12])|0)+R|0,R=se^p,se=re^d,re=R,C=H+re|0,F=(F+se|0)+ +(C>>>0<H>>>0)|0,H=C,R=k^F,C=T^H,k=R>>>25|C<<7,T=C>>>25|R<<7,Y=D[me+7],C=d+T|0,R=+(C>>>0<d>>>0),G=n[Y+1]^ye[xe+14+1],d=C+G|0,R=R+ +(d>>>0<C>>>0)|0,p=((p+k|0)+(n[Y]^ye[xe+14])|0)+R|0,R=se^p,C=re^d,se=R>>>16|C<<16,re=C>>>16|R<<16,C=H+re|0,F=(F+se|0)+ +(C>>>0<H>>>0)|0,H=C,R=k^F,C=T^H,k=R>>>11|C<<21,T=C>>>11|R<<21,Y=D[me+8],C=i+S|0,R=+(C>>>0<i>>>0),G=n[Y+1]^ye[xe+16+1],i=C+G|0,R=R+ +(i>>>0<C>>>0)|0,a=((a+y|0)+(n[Y]^ye[xe+16])|0)+R|0,R=se^a,se=re^i,re=R,C=$+re|0,M=(M+se|0)+ +(C>>>0<$>>>0)|0,$=C,R=y^M,C=S^$,y=R>>>25|C<<7,S=C>>>25|R<<7,Y=D[me+9],C=i+S|0,R=+(C>>>0<i>>>0),G=n[Y+1]^ye[xe+18+1],i=C+G|0,R=R+ +(i>>>0<C>>>0)|0,a=((a+y|0)+(n[Y]^ye[xe+18])|0)+R|0,R=se^a,C=re^i,se=R>>>16|C<<16,re=C>>>16|R<<16,C=$+re|0,M=(M+se|0)+ +(C>>>0<$>>>0)|0,$=C,R=y^M,C=S^$,y=R>>>11|C<<21,S=C>>>11|R<<21,Y=D[me+10],C=f+A|0,R=+(C>>>0<f>>>0),G=n[Y+1]^ye[xe+20+1],f=C+G|0,R=R+ +(f>>>0<C>>>0)|0,l=((l+b|0)+(n[Y]^ye[xe+20])|0)+R|0,R=z^l,z=j^f,j=R,C=H+j|0,F=(F+z|0)+ +(C>>>0<H>>>0)|0,H=C,R=b^F,C=A^H,b=R>>>25|C<<7,A=C>>>25|R<<7,Y=D[me+11],C=f+A|0,R=+(C>>>0<f>>>0),G=n[Y+1]^ye[xe+22+1],f=C+G|0,R=R+ +(f>>>0<C>>>0)|0,l=((l+b|0)+(n[Y]^ye[xe+22])|0)+R|0,R=z^l,C=j^f,z=R>>>16|C<<16,j=C>>>16|R<<16,C=H+j|0,F=(F+z|0)+ +(C>>>0<H>>>0)|0,H=C,R=b^F,C=A^H,b=R>>>11|C<<21,A=C>>>11|R<<21,Y=D[me+12],C=u+T|0,R=+(C>>>0<u>>>0),G=n[Y+1]^ye[xe+24+1],u=C+G|0,R=R+ +(u>>>0<C>>>0)|0,c=((c+k|0)+(n[Y]^ye[xe+24])|0)+R|0,R=N^c,N=Q^u,Q=R,C=P+Q|0,O=(O+N|0)+ +(C>>>0<P>>>0)|0,P=C,R=k^O,C=T^P,k=R>>>25|C<<7,T=C>>>25|R<<7,Y=D[me+13],C=u+T|0,R=+(C>>>0<u>>>0),G=n[Y+1]^ye[xe+26+1],u=C+G|0,R=R+ +(u>>>0<C>>>0)|0,c=((c+k|0)+(n[Y]^ye[xe+26])|0)+R|0,R=N^c,C=Q^u,N=R>>>16|C<<16,Q=C>>>16|R<<16,C=P+Q|0,O=(O+N|0)+ +(C>>>0<P>>>0)|0,P=C,R=k^O,C=T^P,k=R>>>11|C<<21,T=C>>>11|R<<21,Y=D[me+14],C=d+w|0,R=+(C>>>0<d>>>0),G=n[Y+1]^ye[xe+28+1],d=C+G|0,R=R+ +(d>>>0<C>>>0)|0,p=((p+g|0)+(n[Y]^ye[xe+28])|0)+R|0,R=Z^p,Z=te^d,te=R,C=q+te|0,W=(W+Z|0)+ +(C>>>0<q>>>0)|0,q=C,R=g^W,C=w^q,g=R>>>25|C<<7,w=C>>>25|R<<7,Y=D[me+15],C=d+w|0,R=+(C>>>0<d>>>0),G=n[Y+1]^ye[xe+30+1],d=C+G|0,R=R+ +(d>>>0<C>>>0)|0,p=((p+g|0)+(n[Y]^ye[xe+30])|0)+R|0,R=Z^p,C=te^d,Z=R>>>16|C<<16,te=C>>>16|R<<16,C=q+te|0,W=(W+Z|0)+ +(C>>>0<q>>>0)|0,q=C,R=g^W,C=w^q,g=R>>>11|C<<21,w=C>>>11|R<<21;for(let me=0;me<32;me++)n[me]=0;let Oe=this.salt;s[0]^=a^O^Oe[0],s[1]^=i^P^Oe[1],s[2]^=l^W^Oe[2],s[3]^=f^q^Oe[3],s[4]^=c^M^Oe[4],s[5]^=u^$^Oe[5],s[6]^=p^F^Oe[6],s[7]^=d^H^Oe[7],s[8]^=g^z^Oe[0],s[9]^=w^j^Oe[1],s[10]^=y^N^Oe[2],s[11]^=S^Q^Oe[3],s[12]^=b^Z^Oe[4],s[13]^=A^te^Oe[5],s[14]^=k^se^Oe[6],s[15]^=T^re^Oe[7]}};var wp=class extends bp{constructor(e={}){super(64,pA,1,e)}};var Hy=os(t=>new wp(t));var eu=class{oHash;iHash;blockLen;outputLen;canXOF=!1;finished=!1;destroyed=!1;constructor(e,r){if(vg(e),ot(r,void 0,"key"),this.iHash=e.create(),typeof this.iHash.update!="function")throw new Error("expected Hash instance");this.blockLen=this.iHash.blockLen,this.outputLen=this.iHash.outputLen;let o=this.blockLen,n=new Uint8Array(o),s,a;try{if(r.length>o){let i=e.create();try{s=new Uint8Array(on(i.outputLen)),i.update(r).digestInto(s)}finally{i.destroy()}}n.set(s??r);for(let i=0;i<n.length;i++)n[i]^=54;this.iHash.update(n),this.oHash=a=e.create();for(let i=0;i<n.length;i++)n[i]^=106;a.update(n)}catch(i){throw this.iHash.destroy(),a?.destroy(),i}finally{Be(n),s&&Be(s)}}update(e){return $t(this),this.iHash.update(e),this}digestInto(e){$t(this),co(e,this),this.finished=!0;let r=e.subarray(0,this.outputLen);this.iHash.digestInto(r),this.oHash.update(r),this.oHash.digestInto(r),this.destroy()}digest(){return $t(this),gf(this)}_cloneInto(e){let r=e;e||=Object.create(Object.getPrototypeOf(this),{});let{oHash:o,iHash:n,finished:s,destroyed:a,blockLen:i,outputLen:l,canXOF:f}=this;return e=e,e.finished=s,e.destroyed=a,e.blockLen=i,e.outputLen=l,e.canXOF=f,e.oHash=o._cloneInto(r?.oHash),e.iHash=n._cloneInto(r?.iHash),e}clone(){return this._cloneInto()}destroy(){this.destroyed=!0,this.oHash.destroy(),this.iHash.destroy()}},zi=(()=>{let t=((e,r,o)=>Ld(new eu(e,r),o));return t.create=(e,r)=>new eu(e,r),t})();var xA={p:BigInt("0x30644e72e131a029b85045b68181585d2833e84879b9709143e1f593f0000001"),n:BigInt("0x060c89ce5c263405370a08b6d0302b0bab3eedb83920ee0a677297dc392126f1"),h:BigInt(8),a:BigInt("168700"),d:BigInt("168696"),Gx:BigInt("0xbb77a6ad63e739b4eacb2e09d6277c12ab8d8010534e0b62893f3f6bb957051"),Gy:BigInt("0x25797203f7a0b24925572e1cd16bf9edfce0051fb9e133774b3c257a872d7d8b")},tu=Bf(Of(xA),Hy);var yA=[56,57,56,60,60,63,64,63,60,66,60,65],qy=new Map;function Ta(t){let e=qy.get(t.length);if(!e){let r=yA[t.length-1],o={Fp:tu.Point.Fp,t:t.length+1,roundsFull:8,roundsPartial:r,sboxPower:5};e=Ny({...o,...Dy(o)}),qy.set(t.length,e)}return e([0n,...t])[0]}var Ki=t=>[St(t.subarray(0,16)),St(t.subarray(16))];function kp(t){let e=BigInt(t.length);for(let r=0;r<t.length;r+=11)e=Ta([e,...t.slice(r,r+11)]);return e}function jy(t,e){let r=e.map(o=>_p(o.subarray(32,64)));return kp([...Ki(t),...r.flatMap(({x:o,y:n})=>[o,n])])}function $y(t,e,r){let{BASE:o,Fn:n}=tu.Point;try{let[s,a]=[_p(t.subarray(0,32)),_p(r)],i=n.create(Ta([s.x,s.y,a.x,a.y,e])),l=o.multiplyUnsafe(Lr(t.subarray(32)));return!a.isSmallOrder()&&l.equals(s.add(a.clearCofactor().multiplyUnsafe(i)))}catch{return!1}}function _p(t){let{Point:e}=tu,r=e.fromBytes(t),[o,n]=[r.x>e.Fp.ORDER/2n,t[31]>=128];return o===n?r:r.negate()}function ps(t,e){let r=new Map;return(...o)=>{let n="";for(let a of o)n+=String.fromCharCode(a.length)+Reflect.apply(String.fromCharCode,null,a);let s=r.get(n);return s!==void 0||(r.size>=t&&r.clear(),r.set(n,s=e(...o))),s}}function X(t,e){if(!t)throw new L("bad_proof",e)}function Xi(t,e,r){try{return r()}catch(o){throw new L(t,`${e}: ${o instanceof L?o.message:"it is malformed"}`)}}var ms=t=>typeof t=="string"&&t.length%2===0&&!/[^0-9a-f]/i.test(t);function qe(t,e){return X(ms(t),"it is not in hex"),X(e===void 0||t.length===2*e,"a field has the wrong length"),Re(t)}function wo(t,e){let r=new Ve(t),[o,n]=[String.fromCharCode(...r.take(4)),r.number(1)];return X(o===e&&n>0,"its first bytes are wrong"),X(n===1,`it has format version ${n}, but this release reads version 1: install a newer release`),t.subarray(r.at)}var Ve=class{constructor(e){this.bytes=e}bytes;at=0;take(e){return this.at+=e,X(this.at<=this.bytes.length,"it is cut short"),this.bytes.subarray(this.at-e,this.at)}number(e){return this.take(e).reduceRight((r,o)=>256*r+o,0)}flag(){let e=this.number(1);return X(e<=1,"a flag is malformed"),e===1}u64(){return Lr(this.take(8))}sized(e){let r=this.number(4);return X(r<=e,"a field is too long"),Uint8Array.from(this.take(r))}list(e,r){let o=this.number(4);return X(o<=e,"a list is too long"),Array.from({length:o},r)}since(e){return this.bytes.subarray(e,this.at)}get isAtEnd(){return this.at===this.bytes.length}end(){X(this.isAtEnd,"it has more than it should")}};var No=27,xn=256,Sp=192,Yi=9,bA=64,$e=(t,e)=>Number(St(t)*3n**BigInt(e)>>256n),nu=(t,e)=>e===0?"root":[...t.toString(3).padStart(e,"0")].join("."),Zi=(t,e,r)=>fn.verify(t,e,r,{zip215:!0})&&!fn.Point.fromBytes(r,!0).isSmallOrder(),wA=ps(256,(t,e,r)=>Zi(t,e,r));function Ho(t){let e=t.at,[r,o]=[t.take(9),t.u64()];t.take(32);let[n,s]=[t.take(32),t.u64()];t.take(40);let a=t.u64();t.take(9);let[i,l]=[St(t.take(32)),St(t.take(32))];t.take(2);let f=r[4];X(t.take(32).every(u=>u===0)&&t.number(4)===f,"a header is malformed");let c=Array.from({length:f},()=>t.take(80));return t.take(32),{digest:Ae("smt 2026-11-20 snapshot header",t.since(e)),home:r,epoch:o,timeUs:a,stateRoot:n,supply:s,committee:i,next:l,levels:c}}function _A(t){let{digest:e,epoch:r,timeUs:o,supply:n,committee:s,next:a,levels:i}=t,l=new Ve(t.home),[f,c,u]=[4,1,4].map(d=>BigInt(l.number(d))),p=Array.from({length:Yi},(d,g)=>i.at(-1-g)).flatMap(d=>[0,16,40,56].map(g=>d?Lr(d.subarray(g,g+16)):0n));return Ta([St(We("smt header")),f<<40n|c<<32n|u,r,o,n,s,a,...Ki(e),kp(p)])}var vp=t=>t.list(No,()=>({replica:t.number(1),signature:t.take(64),jub:t.take(64)}));function _o(t){let e=t.at,r=Ho(t),o=vp(t),n=t.list(No,()=>t.take(Sp));return{bytes:t.since(e),header:r,signatures:o,members:n}}var ru=class t{constructor(e,r,o=0n,n){this.home=e;this.members=r;this.since=o;this.appointment=n;this.digest=Ae("smt 2026-11-20 committee",he(e,Se(8,o),Se(4,r.length),...r))}home;members;since;appointment;digest;#e;#t=new Set;get element(){return this.#e??=jy(this.digest,this.members)}get quorum(){let e=this.members.length;return e===3?2:Math.floor(2*e/3)+1}checkQuorum(e,r){X(e.length===this.quorum,"not a quorum has signed"),e.forEach(({replica:o,signature:n},s)=>{let a=this.members[o];X(a&&o>(e[s-1]?.replica??-1),"its signers are out of order"),X(wA(n,r(s),a.subarray(0,32)),`replica ${o} has not signed`)})}checkHeader(e,r){X(e.epoch>0n,"no committee signs the header of the genesis"),this.checkQuorum(r,()=>e.digest);let o=r.flatMap(({signature:a,jub:i})=>[a,i]),n=le(he(e.digest,...o));if(this.#t.has(n))return;let s=_A(e);for(let{replica:a,jub:i}of r){let l=this.members[a].subarray(32,64);X($y(i,s,l),`replica ${a} has not signed for the circuits`)}this.#t.size>=bA&&this.#t.clear(),this.#t.add(n)}owns({home:e,epoch:r,committee:o}){return we(e,this.home)&&r>=this.since&&o===this.element}successor(e){let{header:r,signatures:o,members:n}=e;X(this.owns(r),"a hand-over closes another committee"),this.checkHeader(r,o);let s=this.members.length;X(n.length===s,"a hand-over changes the number of seats");let a=n.flatMap((c,u)=>we(c,this.members[u])?[]:[u]),i=s>3||o.every(({replica:c})=>c!==a[0]);X(a.length===1&&i,"a hand-over does not replace one seat by the others' will");let l=c=>new Set(n.map(u=>le(u.subarray(c,c+32)))).size===s;X(l(0)&&l(32),"two seats share a key");let f=new t(this.home,n,r.epoch+1n,e);return X(f.element===r.next,"a hand-over has other members than its header names"),f}},ou=class{#e;constructor(e){this.#e=[e]}get newest(){return this.#e.at(-1)}get handOvers(){return this.#e.flatMap(({appointment:e})=>e??[])}follow(e){let r=this.#e.slice(0,1),o=!0;for(let n of e){let s=o?this.#e[r.length]:void 0,a=s&&we(s.appointment.bytes,n.bytes)?s:r.at(-1).successor(n);s?o=we(s.digest,a.digest):o&&this.#e.push(a),r.push(a)}return r}at(e){return this.#e.findLast(({since:r})=>r<=e)}certify(e,r){let o=this.at(e.epoch),n=this.#e[this.#e.indexOf(o)+1]?.appointment?.header;X(!n||we(n.digest,e.digest),"it is signed by a committee that has closed since"),X(o.owns(e),"it is of another committee"),o.checkHeader(e,r)}};var kA=["closed","aborted","wrong_network","forbidden"],nr=(t,...e)=>t instanceof L&&t.is(...e);function Tt(t){throw t instanceof L?ca(t)?new L("unproven",`the endpoint says ${t.kind}: ${t.message}`,!0,{...t.details,cause:t.kind}):t.retryable||t.is(...kA)?t:He(t.message):t}var Ea=(t,e)=>new L("unsettled",e,!0,{cause:t});function Ji(t,e,r){if(!r(t?.[e]))throw He(`it has no valid \`${e}\``);return t[e]}var Wy=t=>typeof t=="string",dt=(t,e)=>Ji(t,e,Wy),Qi=(t,e)=>Ji(t,e,r=>typeof r=="number"&&r===r>>>0),Ge=(t,e)=>BigInt(Ji(t,e,r=>Wy(r)&&/^\d{1,20}$/.test(r)&&BigInt(r)<2n**64n)),Dr=(t,e)=>t?.[e]instanceof Uint8Array?t[e]:Re(Ji(t,e,ms)),hs=(t,e)=>Ji(t,e,r=>r===void 0||Array.isArray(r))??[];var SA=/^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/i;function su(t,e=mo(10)){let r=Re(t.toString(16).padStart(12,"0")),o=he(r,e.subarray(0,10));return o[6]=112|o[6]&15,o[8]=128|o[8]&63,Ap(o)}function qo(t){if(typeof t=="string"&&SA.test(t))return t.toLowerCase();let e="a request id is a UUID of version 7: make one with `newId()`";throw new L("invalid_terms",e).copy({final:!0})}var Ap=t=>le(t).replace(/(.{8})(.{4})(.{4})(.{4})/,"$1-$2-$3-$4-"),Ca=t=>Re(t.replaceAll("-","")),jo=t=>parseInt(t.replace("-","").slice(0,12),16);function yn(t,{id:e,isSigned:r}){let o={...t.details,...e&&{request_id:e},signed:r};return t.copy({details:o})}var[Tp,vA]=[0,1],Ep=16,Vy=1n<<63n,Gy=262144,AA=Gy+5,zy=t=>new DataView(t.buffer,t.byteOffset,t.length);function Ky(t){if(t.length<Ep||t.length>Ep+AA)return;let e=zy(t),r=e.getBigUint64(0);return{subscription:String(r%Vy),ordinal:String(e.getBigUint64(8)),patch:t.subarray(Ep),more:r>=Vy}}function Xy(t,e){let[r,o]=[zy(e),[]],n=0;for(let a=0;a<e.length;){let[i,l]=[e[a],r.getUint32(a+1)],[f,c,u]=i===Tp?[t,l,r.getUint32(a+5)]:[e,a+5,l];if(i!==Tp&&i!==vA||c+u>f.length||n+u>Gy)throw new RangeError("malformed patch");o.push([f.subarray(c,c+u),n]),n+=u,a+=i===Tp?9:5+u}let s=new Uint8Array(n);for(let[a,i]of o)s.set(a,i);return s}var au=class{#e=0;#t=-1/0;take(){return Date.now()-this.#t>2e4&&(this.#e=0),this.#t=Date.now(),this.#e++<2}},iu=class{stalled=new au;slow=new au},el=class{#e;#t=0;#r=0;#n=0;#o=!1;#s;#a=1e3;#f=0;constructor(e){this.#e=e}sent(e,r,o){let n=Math.min(Math.floor(o/8192),32);if(this.#n=Math.max(this.#n,this.#t+n*250),this.#o||=e!=="smt_nodeInfo",r?.timeout_ms>1e4)return 1/0;let s=["snapshotted","credited"].includes(r?.wait)||["smt_getOutcome","smt_getEpochs"].includes(e);return this.#n+2e3+(s?2*this.#a:0)}observe({epoch:e,epoch_ms:r}){typeof r=="number"&&(this.#f=e===this.#s?this.#f+1e3:0,this.#s=e,this.#a=r)}tick(e,r){this.#t+=250;let o=i=>e.some(({method:l})=>l===i);if(!(e.length>0||r||this.#o)||o("smt_faucet"))return"wait";let n=e.filter(({due:i})=>this.#t>i).map(({method:i})=>i),s=n.includes("smt_nodeInfo")||this.#f>=this.#a+2e3,a=s?this.#e.stalled:this.#e.slow;return(s||n.length>0)&&a.take()?"leave":o("smt_nodeInfo")||this.#t<this.#r+1e3?"wait":(this.#r=this.#t,this.#o=!1,"probe")}};var Yy=5e3,CA=1e4,PA=15e3,Pp=2e3,OA=500,BA=16<<20,Nr=()=>new L("closed","the connection is closed"),Zy=t=>new L("forbidden",`this page is refused: ${t}`),lu=class{genesis;generation=0;isClosed=!1;observers=new Set;#e;#t;#r;#n=new Map;#o=new Set;#s=new Map;#a;#f=new iu;#i=new el(this.#f);#c;#u;#l;#d=0;#g=0;#p;constructor(e,r,o,n){this.#e=e,this.#t=r,this.genesis=o,this.#r=n,this.#k()}get endpoints(){return this.#e.length}get isOpen(){return this.#l!==void 0}get host(){return new URL(this.#m).hostname}expect(e){if(this.isClosed)throw Nr();if(e!==this.generation)throw new L("disconnected","the connection was lost",!0)}request(e,r,o,n,s){if(this.isClosed)return n(Nr()),()=>{};let[a,i]=this.#A(e,r,o,n,s);return this.isOpen&&this.#_(i),()=>{i.isSent||this.#y(a)}}until(e,r){let o,n=new Promise((s,a)=>{Promise.resolve(e).then(s,a),this.#o.add(o=a),this.isClosed&&a(Nr())});return r.race(n).finally(()=>this.#o.delete(o))}unreachable(){for(let e of this.#s.values())return e;return this.#a?new L("unreachable",`an endpoint has API version ${this.#a}, but this release speaks version 1: install a newer release`,!0):new L("unreachable",`no node answers at ${this.#e.map(e=>new URL(e).origin).join(", ")}`,!0)}leave(e){this.#l===void 0||this.#e.length===1||(e.is("bad_reply")||Date.now()-this.#l>OA)&&this.#h(e.message)}close(){this.isClosed=!0,clearTimeout(this.#p),this.#w(Nr(),()=>!0);for(let e of this.#o)e(Nr());this.#h("it was closed");for(let e of this.observers)e()}get#m(){return this.#e[this.generation%this.#e.length]}#x(e,r){clearTimeout(this.#p),this.isClosed||(this.#p=setTimeout(r,e))}#k(){let e;try{e=new this.#t(...LA(this.#m))}catch{let n=this.#m;return globalThis.location?.protocol==="https:"&&setTimeout(()=>this.#b(n,Zy("a page with TLS needs a wss:// endpoint"))),this.#S()}this.#u=e,this.#i=new el(this.#f),this.endpoints>1&&(this.#c=setInterval(()=>this.#E(),250)),e.binaryType="arraybuffer";let r=n=>s=>e===this.#u&&n(s),o=r(n=>this.#h(n instanceof L?n.message:"the socket has failed"));this.#x(Yy,()=>o(void 0)),e.onopen=r(()=>this.#_(this.#A("smt_nodeInfo",{},n=>this.#C(n),o)[1])),e.onmessage=r(({data:n})=>this.#O(n)),e.onclose=o,e.onerror=r(n=>{this.isOpen||this.#T(this.#m),o(n)})}async#T(e){if(!globalThis.location)return;let r=AbortSignal.timeout(Yy),o=await fetch(e.replace(/^ws/,"http"),{method:"POST",signal:r}).then(async n=>n.status===403&&L.from((await n.json()).error)).catch(()=>{});o&&o.is("forbidden")&&this.#b(e,Zy(o.message))}#E(){let e=[...this.#n.values()].filter(({isSent:a})=>a),o=!this.isOpen&&e.length===0?[{method:"smt_nodeInfo",due:2e3}]:e,n=this.#i.tick(o,this.#r.hasSubscriptions()),s=a=>this.#i.observe(a);n==="leave"&&this.#h("the endpoint is late"),n==="probe"&&this.request("smt_nodeInfo",{},s,()=>{})}#S(){this.generation++;let e=Math.min(20*2**this.#d++,Pp/this.endpoints);this.#x(e*(.5+Math.random()),()=>this.#k())}#C({genesis_hash:e,...r}){let o=typeof r.api_version=="string"?parseInt(r.api_version,10):0;if(this.#a=o>1?o:void 0,this.#a)return this.#h("it has a later API");if(typeof e!="string"||!/^[0-9a-f]{64}$/.test(e))return this.#h("it names no genesis");if(e!==(this.genesis??=e))return this.#P();this.#s.clear(),this.#l=Date.now(),this.#i.observe(r),this.#v();for(let n of this.#n.values())this.#_(n);this.#r.opened();for(let n of this.observers)n()}#P(){let e=this.#m;this.#h("it belongs to another network");let r="no endpoint has this connection's genesis; if the network was replaced, make a new connection";this.#b(e,new L("wrong_network",r))}#b(e,r){this.isOpen||this.isClosed||(this.#s.set(e,r),!(this.#s.size<this.#e.length)&&(this.#s.clear(),this.#w(r,()=>!0),this.#r.unusable(r)))}#h(e){let[r,o]=[this.#u,this.isOpen];r&&(this.#u=this.#l=void 0,clearInterval(this.#c),r.close(),this.#S(),this.#w(new L("disconnected",`the connection was lost before the answer: ${e}`,!0),({isSent:n})=>n),o&&this.#r.lost())}#w(e,r){for(let[o,n]of[...this.#n])r(n)&&this.#y(o)?.failed(e)}#v(){let e=()=>{};this.isOpen&&this.#x(PA,()=>this.request("smt_nodeInfo",{},e,e))}#A(e,r,o,n,s){let a=this.#g++,i=RA({jsonrpc:"2.0",id:a,method:e,params:r,login:s}),l=setTimeout(()=>{if(!this.#y(a).isSent)return n(this.unreachable());this.#h(`${e} got no answer`),n(new L("no_answer",`${e} got no answer`,!0))},CA),f={method:e,params:r,due:1/0,text:i,isSent:!1,timer:l,done:o,failed:n};return this.#n.set(a,f),[a,f]}#_(e){e.isSent=!0,e.due=this.#i.sent(e.method,e.params,e.text.length),this.#u.send(e.text)}#y(e){let r=this.#n.get(e);return this.#n.delete(e),clearTimeout(r?.timer),r}#O(e){let r=MA(e);this.#v();let o=Cp(e)&&Ky(new Uint8Array(e));if(o)return this.#r.patched(o);if(r?.method==="smt_subscription"&&Cp(r.params))return this.#r.notified(r.params);if(!this.#n.get(r?.id)?.isSent)return this.#h("it has sent something that answers no request");let{done:n,failed:s}=this.#y(r.id);this.isOpen&&(this.#d=0),r.error!==void 0?s(L.from(r.error)):Cp(r.result)?n(r.result):s(He("it has no result"))}},Cp=t=>typeof t=="object"&&t!==null;function RA(t){try{return JSON.stringify(t)}catch{throw new L("invalid_value","the parameters are no JSON; pass a bigint as a string")}}function MA(t){try{return typeof t=="string"&&t.length<=BA?JSON.parse(t):void 0}catch{return}}function LA(t){let e=new URL(t),r=`${e.username}:${e.password}`;return r===":"||!globalThis.process?.versions?.node?[t]:(e.username=e.password="",[e.href,{headers:{authorization:`Basic ${btoa(unescape(r))}`}}])}var Pa=3e4,UA=2**31-1,fu=t=>new Promise(e=>setTimeout(e,t)),Jy=()=>new L("timeout","the timeout has passed",!0),Qy=()=>new L("aborted","the caller has aborted the wait"),ve=class{signal;#e;constructor({timeout:e,signal:r}={},o=Pa){if(e!==void 0&&!(typeof e=="number"&&e>=0))throw new L("invalid_value","a timeout is a number of milliseconds, and not negative");this.signal=r,this.#e=Date.now()+(e??o)}get leftMs(){return Math.max(this.#e-Date.now(),0)}get timeout(){return this.leftMs}check(){if(this.signal?.aborted)throw Qy();if(this.leftMs===0)throw Jy()}race(e){let r,o=()=>{};return new Promise((s,a)=>{Promise.resolve(e).then(s,a),o=()=>a(Qy()),this.signal?.aborted&&o(),this.signal?.addEventListener("abort",o);let i=()=>this.leftMs===0?a(Jy()):r=setTimeout(i,Math.min(this.leftMs,UA));this.#e<1/0&&i()}).finally(()=>{clearTimeout(r),this.signal?.removeEventListener("abort",o)})}async sleep(e){let r;await this.race(new Promise(o=>r=setTimeout(o,e))).finally(()=>clearTimeout(r))}},bn=(t={})=>t.timeout===void 0?t:new ve(t);function Oa(t){let e;return()=>e??=t().finally(()=>e=void 0)}var gs=["behind","shard_unavailable"],Op=["outcome_unknown","pruned"],IA=[...gs,...Op,"bad_reply","unproven","internal","timeout"],FA=800,eb=5e3,DA=3;function Bp(t,e,r){(r>=FA&&e.is("expired","overloaded","unsettled")||e.is(...IA))&&t.leave(e);let n=Number(e.details.retry_after_ms);return n>r&&t.isOpen?Math.min(n,eb):r*(.5+Math.random())}async function tb(t,e,r){let o;try{for(let n=50;;n=Math.min(2*n,Pp)){if(t.isClosed)throw Nr();r.check();let{generation:s}=t,a=await t.until(NA(e),r);if(!(a instanceof L))return a.value;if(!a.retryable)throw a;a.is("timeout")&&r.check(),o=a,t.generation===s&&await t.until(fu(Math.min(Bp(t,o,n),r.leftMs+10)),r)}}catch(n){throw n instanceof L&&n.is("timeout")?!t.isOpen&&(!o||o.is("unreachable"))?t.unreachable():new L("timeout",`no endpoint has answered in time${o?`; the last error was: ${o.message}`:""}`,!0,o&&{cause:o.details.cause??o.kind}):n}}async function uu(t,e){for(let r=DA;;)try{return await t()}catch(o){if(!(o instanceof L&&o.is("rate_limited"))||--r===0)throw o;await e.sleep(Math.min(Number(o.details.retry_after_ms)||0,eb))}}async function NA(t){try{return{value:await t()}}catch(e){return e instanceof L?e:He(String(e).slice(0,200))}}var Rp="smt 2026-11-20 payment",tl=64,wn=1024,rb=255,Ba=5+wn,_n=t=>Ae("smt 2026-11-20 account address",t),er=t=>t.every((e,r)=>e+t[r^16]===255),cu=(t,e)=>he(Uint8Array.of(rb),Se(4,t),e),ob=(t,e)=>e[0]===rb&&er(t)?Ba:tl,ko=t=>new TextDecoder("utf-8",{ignoreBOM:!0}).decode(t),nb=(t,e)=>({payee:t,amount:0n,memo:We(e==="revoked"?"revoke":"")}),rl=({amount:t,memo:e})=>t>0n?"paid":e.length===0?"cancelled":"revoked";function Ra(t,{payee:e,amount:r,memo:o}){let[n,s]=[rl(t),{id:t.id}];if(n==="revoked"){let l="this id is revoked, but it may have paid before. Search the archive's export since your order, across restarts too, and pay under a new id only if no other payment has it";throw new L("revoked",l,!1,s)}if(n==="cancelled"){let l="this id is cancelled and has paid nothing; to pay after all, make a new id";throw new L("cancelled",l,!1,s).copy({final:!0})}if(we(ue(t.payee),e)&&t.amount===r&&we(t.memo,o))return;let i="this id has paid another payee, amount or memo; each payment needs its own id";throw new L("id_mismatch",i,!1,s).copy({final:!0})}function sb(t,e,r,o,n){let{payee:s,amount:a,memo:i}=o;return he(Se(4,t),e,Se(8,r),s,Se(8,a),Se(4,i.length),i,Ca(n))}function ol(t){let e=t.at,[r,o,n,s,a]=[t.number(4),t.take(32),t.u64(),t.take(32),t.u64()],i=t.sized(Ba),l=t.take(16),f=Ae(Rp,t.since(e)),c=t.take(64);return{id:f,network:r,payerKey:o,seq:n,payee:s,amount:a,memo:i,requestId:l.some(u=>u!==0)?Ap(l):void 0,signature:c,bytes:t.since(e)}}var ab=t=>Ae("smt 2027-01-03 arguments",t);function Mp(t,e,r){let o=new Ve(wo(t,"vrdt"));X(o.number(4)===e.network,"it is of another network");let n=o.take(32);X([r.object,r.caller,r.lane].every(u=>we(o.take(u.length),u))&&o.u64()===r.expiresUs,"it is about another call");let s=o.flag()?HA(o):void 0,a=Ae("smt 2027-01-03 verdict",o.since(0)),i=o.list(No,()=>({replica:o.number(1),signature:o.take(64)})),l=o.list(xn,()=>_o(o));o.end();let f=e.succession($e(r.object,e.level)),c=f.follow(l).at(-1);return X(we(c.digest,n),"it is of another committee"),X(we(c.digest,f.newest.digest),"its committee has closed"),c.checkQuorum(i,()=>a),s}function HA(t){let e={ordinal:t.u64(),method:t.number(4),arguments:t.take(32)},[r,o]=[t.flag(),t.sized(1/0)];return r?{...e,answer:o}:{...e,failure:ko(o)}}var qA=["network","amount","memo","method","arguments","gas","asset","id"],du=65536,jA=6e4,xs=t=>new L("bad_request",`the request is invalid: ${t}`);function Wt(t,e){if(!t)throw xs(e)}function Hr(t){let{network:e,payee:r="",amount:o,memo:n,method:s,ownGas:a,asset:i,id:l}=t,f=Object.entries({network:e,amount:o||void 0,memo:n||void 0,method:s,arguments:t.arguments&&le(t.arguments),gas:a?"own":void 0,asset:i,id:l}).flatMap(([u,p])=>p===void 0?[]:[[u,String(p)]]),c=`smt:${r}?${new URLSearchParams(f)}`;return ys(c),c}function ys(t){let e=t.replace(/^[\t\n\f\r ]+|(?<![\t\n\f\r ])[\t\n\f\r ]+$/g,"");Wt(!/[\0-\x1f]/.test(e),"it has a control character");let[,r,o]=/^(?:[^#]*#)??smt:([^?]*)\?(.*)$/s.exec(e)??[];Wt(o!==void 0,"it does not have the form smt:ADDRESS?network=\u2026");let n=new URLSearchParams(`&${o}`);n.forEach((i,l)=>Wt(qA.includes(l)&&n.getAll(l).length===1,"a field is unknown or repeated"));let s=(i,l,f=n.get(i))=>{try{return f===null?void 0:l(f)}catch{throw xs(`\`${i}\` is malformed`)}},a={network:s("network",i=>Lp(/^[0-9a-f]{64}$/i,i).toLowerCase()),payee:s("payee",lb,r||null),amount:s("amount",i=>ib(i,64)),memo:s("memo",String),method:s("method",i=>Number(ib(i,32))),arguments:s("arguments",Re),ownGas:s("gas",i=>!!Lp(/^own$/,i)),asset:s("asset",lb),id:s("id",qo)};return $A(a),a}function Lp(t,e){return Wt(t.test(e),"it has the wrong form"),e}function ib(t,e){let r=BigInt(Lp(/^(0|[1-9]\d{0,19})$/,t));return Wt(r===BigInt.asUintN(e,r),"it is too large"),r}function lb(t){return ue(t),t.toLowerCase()}function $A(t){let{network:e,payee:r,amount:o,memo:n="",method:s,asset:a,id:i}=t,l=o||s!==void 0;if(Wt(e,"it names no network"),Wt(s!==void 0||!t.arguments,"it has arguments, but no method"),Wt(r||a&&!l,"it names no payee"),Wt(l||!i,"it has an id, but neither amount nor method"),Wt(!a||er(ue(a)),"its asset is no object"),Wt(We(n).length<=tl,"its memo is too long"),s===void 0)return;Wt(er(ue(r)),"only an object has methods"),Wt(!n,"it has both a memo and a method");let f=o?wn:du;Wt(nl(t).length<=f,"its arguments are too long")}function Up(t,e,r){let{payee:o,asset:n,id:s}=t;if(!([e,...e.ancestors].some(({hash:f})=>f===t.network)&&[o,n].every(f=>!f||un(f)===e.address_prefix)))throw new L("wrong_network","the request is for another network");Wt(!s||jo(s)<=r+jA,"its id is dated in the future");let i=o&&ue(o),l=i&&we(i,e.registry($e(i,e.level)));Wt(!l,"its payee is a registry")}var nl=t=>t.arguments??Fo([]);function kn(t){let{payee:e,amount:r=0n,memo:o="",method:n}=t;return{payee:ue(e),amount:r,memo:n===void 0?We(o):cu(n,nl(t))}}function Ip({payee:t,amount:e,memo:r},o){let n=he(o,t,Se(8,e),r);return Ae("smt 2027-01-03 wallet request",n)}function $o(t){let e=qo(t.id);return su(jo(e),Ip(kn(t),Ca(e)))}var Np=1e7;function gu(t,e,r){let o=Fo(r);if(o.length>du)throw new L("invalid_value",`the arguments have ${o.length} bytes; at most ${du} are allowed`);return{object:t,method:e,arguments:o,fuel:Np}}var fb="smt 2026-12-22 operation",VA=64,pu=12e4,GA=3e5,zA=["ended","no_gas","rate_used_up","unknown_object","expires_too_late","request_too_large","bad_signature","invalid_terms"],db=["unknown_method","no_such_method","invalid_arguments","out_of_fuel","panicked","trapped"],KA="the endpoint says that the call can no longer run, and that too few replicas remember whether it has: read the object's state. If the id is fresh, this device's clock is behind: make ids with `connection.newId`",XA=8,hu=class{#e;#t;#r;#n=new Map;#o=new Map;#s=new Map;constructor(e,r,o){this.#e=e,this.#t=r,this.#r=o}newest(e){let[r,o]=[this.#o.get(e)??0n,this.#s.get(e)??0n];return r>o?r:o}recordOrdinal(e,r){return r instanceof L?/^\d{1,19}$/.test(r.details.ordinal??"")&&this.recordOrdinal(e,BigInt(r.details.ordinal)):(r>(this.#o.get(e)??0n)&&this.#o.set(e,r),!0)}beginConfirmedRead(e){this.#s.get(e)||(this.#s.set(e,this.newest(e)),this.#o.delete(e));let r=this.#s.get(e);return o=>{this.recordOrdinal(e,o)&&this.#s.get(e)===r&&this.#s.delete(e)}}async make(e,r,o={},n){let s={unsigned:r,signer:e,decided:n,id:void 0,isSigned:!1};try{return r.id===void 0?await this.#i(s,o):(s.id=qo(r.id),await this.#a(s,s.id,new ve(o)))}catch(a){throw a instanceof L?yn(a,s):a}}async signAlone(e,r,o){let n=new ve(o),s=await this.#e.network(n),a=await this.#r.aheadMs(mu(r,s),r.object,n),i={unsigned:r,signer:e,id:void 0,isSigned:!1},l={lane:mo(8),seq:0,expiresMs:Date.now()+a+pu};return(await this.#t.until(Fp(i,s,l),n)).operation}async#a(e,r,o){let n=await this.#e.network(o);o.check();let s=await this.#t.until(Fp(e,n,xu(r)),o),a=await this.#e.repeat(()=>this.#f(s,n,o).catch(Tt),o).catch(f=>{throw Mo("the call may have run, so repeat it with the same id",f)});if(a instanceof L)throw this.#e.leave(a),a;let{ran:i,...l}=a;return e.decided?.(l),i&&this.recordOrdinal(e.unsigned.object,i.ordinal),hb(e.unsigned,i,l.message)}async#f(e,r,o){let n=a=>this.#e.call(a,{operation:e.operation},o),s=await n("smt_submitOperation").then(()=>{},a=>a);try{let{verdict:a,message:i}=await uu(()=>n("smt_getVerdict"),o);return{ran:Mp(qe(a),r,e),verdict:a,message:i}}catch(a){if(!(a instanceof L&&ca(a)))throw a;if(s&&ub(s)&&!cb(s,o))return s;if(a.is("too_old"))return new L("too_old",KA);throw a.is("not_yet")?s&&!Dp(s)?s:Ea(a.kind,a.message):a}}async#i(e,r){let{object:o,payer:n}=e.unsigned,s=`${o} ${le(Qt(e.signer))} ${n}`,a=this.#n.get(s)??{signed:Promise.resolve()};this.#n.set(s,a);let i=new ve(r,1/0),l=d=>r.timeout===void 0?new ve(r,d):i,f=this.#c(e,a,a.signed,l(Pa),i);a.signed=Promise.allSettled([a.signed,f]).then(()=>{});let{network:c,call:u,lane:p}=await f;try{let d=await this.#l(u,l(pu+Pa));return this.recordOrdinal(o,d.ordinal),p.mayBeGuest=d.isGuest&&c.prices!==void 0,d}catch(d){throw!this.recordOrdinal(o,d)&&a.lane===p&&(a.lane=void 0,this.#r.forget(mu(e.unsigned,c))),d}finally{p.inFlight--,p.freed?.()}}async#c(e,r,o,n,s){let{unsigned:a}=e,i=await this.#e.network(n),l=mu(a,i),f=await this.#r.aheadMs(l,a.object,n);await this.#t.until(o,s);let c=i.prices!==void 0&&!mb(a,i),u=await this.#u(r,f,c,s);s.check();let p=Date.now()+f,d={lane:u.number,seq:u.next,expiresMs:p+pu},g=await this.#t.until(Fp(e,i,d),s);return u.next++,u.inFlight++,u.signedAt=p,{network:i,call:g,lane:u}}async#u(e,r,o,n){for(;;){let s=Date.now()+r;e.lane?.inFlight===0&&s>e.lane.signedAt+pu/2&&(e.lane=void 0);let a=e.lane??={number:mo(8),next:0,inFlight:0,mayBeGuest:o,signedAt:s};if(a.inFlight<(a.mayBeGuest?1:VA))return a;await this.#t.until(new Promise(i=>a.freed=i),n)}}async#l({hash:e,operation:r},o){let n=this.#t.endpoints>1?XA:0,s,a=l=>{s=l;let f=l.is("rate_used_up")?cb(l,o):l.retryable||l.is("seq_conflict","wrong_network")||l.is(...Op)&&n-- >0;throw l.copy({retryable:f&&!Dp(l)})},i=async()=>{s=void 0;let l=await this.#e.call("smt_submitOperation",{operation:r},o).catch(a);if((l.id??e)!==e)throw He("it is about another call");let[f,c]=[Dr(l,"answer"),Ge(l,"ordinal")];return{answer:f,ordinal:c,isGuest:l.guest===!0}};return this.#e.repeat(i,o).catch(l=>{throw Dp(l)?l:s&&ub(s)?s.copy({retryable:!1}):Mo("the call is signed and may have run, or may still run",l,{id:e,operation:r}).copy({retryable:!1})})}},xu=t=>({lane:Ae("smt 2027-01-03 request lane",Ca(t)).subarray(0,8),seq:0,expiresMs:jo(t)+GA});function pb(t,e,r,{verdict:o,message:n}){let{lane:s,expiresMs:a}=xu(e.id),[i,l]=[ue(e.object),BigInt(a)*1000n],f=Mp(qe(o),t,{object:i,caller:r,lane:s,expiresUs:l});return hb(e,f,n)}var mu=({object:t},{address_prefix:e,level:r})=>$e(ue(t,e),r),mb=(t,e)=>t.payer==="caller"||we(ue(t.object),e.registry(mu(t,e)));async function Fp(t,e,{lane:r,seq:o,expiresMs:n}){let{unsigned:s,signer:a}=t,i=ue(s.object,e.address_prefix),[l,f]=[Qt(a),BigInt(n)*1000n],c=he(Se(4,e.network),i,l,r,Se(8,o),Se(8,f),Se(8,s.fuel),Se(1,mb(s,e)?1:0),Se(4,s.method),Se(4,s.arguments.length),s.arguments),u=le(await ya(a,fb,c));return t.isSigned=!0,{object:i,caller:l,lane:r,expiresUs:f,hash:le(Ae(fb,c)),operation:u}}function hb(t,e,r){if(!e){let c="the call has expired without running; to call after all, make a new id";throw new L("expired",c).copy({final:!0})}let{ordinal:o,method:n,answer:s,failure:a=""}=e,i={ordinal:String(o)};if(n!==t.method||!we(e.arguments,ab(t.arguments))){let c="this id has run another method or other arguments; each call needs its own id";throw new L("id_mismatch",c,!1,i).copy({final:!0})}if(s)return{answer:s,ordinal:o,isGuest:!1};let l=typeof r=="string"?r.slice(0,2e3):a,f=!db.includes(a);throw new L(a,l,!1,i,void 0,f).copy({final:!0})}var ub=t=>!("ordinal"in t.details)&&(t.is(...zA)||"tried"in t.details&&(t.refused||t.is(...db))),cb=(t,e)=>t.is("rate_used_up")&&(Number(t.details.retry_after_ms)||0)<e.leftMs,Dp=t=>"ordinal"in t.details||t.is("operation_expired","seq_used");async function yu(t,e,r,o,n={}){let[s,a]=[bs(o.header,Ho),e.succession(r)];a.at(s.epoch).owns(s)||await gb(t,e,r,n);let i=o.signatures.map(l=>({replica:Qi(l,"replica"),signature:qe(l.ed25519,64),jub:qe(l.jub,64)}));return a.certify(s,i),s}async function gb(t,e,r,o={}){let n={shard:nu(r,e.level)},{hand_overs:s}=await t.call("smt_getHandOvers",n,o);X(s.length<=xn,"there are too many hand-overs"),e.succession(r).follow(s.map(a=>bs(a,_o)))}function bs(t,e){let r=new Ve(qe(t)),o=e(r);return r.end(),o}var YA=6e4,ZA=2e3,JA=864e5,bu=class{#e;#t=new Map;#r=new Map;constructor(e){this.#e=e}async newId(e,r){let o=await this.#e.network(r),n=$e(ue(e,o.address_prefix),o.level),s=this.#t.get(n)??xb(()=>this.#n(o,e));this.#t.set(n,s);let a=await this.#e.until(s(),r);return su(Date.now()+a)}aheadMs(e,r,o){let n=this.#r.get(e)??xb(()=>this.#o(r));return this.#r.set(e,n),this.#e.repeat(n,o)}forget(e){this.#r.delete(e)}#n(e,r){let o=new ve({},ZA),n=async()=>{let s=await this.#e.call("smt_getProof",{address:r},o),a=Number(bs(s.header,Ho).timeUs/1000n)-Date.now();if(a<=0)return 0;let i=$e(ue(r),e.level);return await yu(this.#e,e,i,s,o),a};return this.#e.repeat(()=>n().catch(Tt),o).catch(()=>0)}async#o(e){let r=await this.#e.call("smt_getTime",{object:e},{}).catch(Tt),o=Number(Ge(r,"time_us")/1000n)-Date.now();if(o<=JA)return o;throw new L("wrong_clock",`this device's clock is ${Math.floor(o/36e5)} hours behind the shard's time; if it is right, use another node or tell the operators`)}};function xb(t){let e;return Oa(async()=>((!e||Math.abs(Date.now()-e.at)>YA)&&(e={value:await t(),at:Date.now()}),e.value))}var sl=2**20,QA=512*sl,Ma=class{#e="";#t=[];async finish(e,r){let o=e.file_bytes;if(e.file!==void 0||typeof o!="number"||o>QA)return e;let n=JSON.stringify([e.hash,o]);n!==this.#e&&([this.#e,this.#t]=[n,[]]);let s=this.#t;for(let a=s.length*sl;a<o;a+=sl){let{part:i}=await r({offset:a}),l=()=>qe(i,Math.min(sl,o-a));s[a/sl]=Xi("wrong_network","the endpoint's genesis is incomplete",l)}return this.#t=[],{...e,file:he(...s)}}};function eT(t){return typeof t=="bigint"?`${t}n`:typeof t=="string"?"this text":Array.isArray(t)?`a list of ${t.length}`:t instanceof Uint8Array?`${t.length} bytes`:Object(t)===t?"this object":String(t)}function Ht(t,e,r){if(!e)throw new L("invalid_value",`${r} is needed, not ${eT(t)}`);return t}var Ua=(t,e)=>Ht(t,Array.isArray(t)&&(e??t.length)===t.length,e===void 0?"a list":`a list of ${e}`);function ws(t,e){try{return e()}catch(r){throw r instanceof L&&(r.message=`${typeof t=="number"?`item ${t}`:t}: ${r.message}`),r}}var yb=(t,e)=>{let r=o=>Ht(o,typeof o===t,e);return{write:r,read:r}},La=(t,e)=>{let r=o=>Ht(o,Number.isInteger(o)&&t<=Number(o)&&Number(o)<=e,`a whole number from ${t} to ${e}`);return{write:r,read:r}},Hp=(t,e)=>{let r=o=>Ht(o,typeof o=="bigint"&&t<=o&&o<=e,`a bigint from ${t} to ${e}`);return{write:r,read:o=>r(typeof o=="number"&&Number.isInteger(o)?BigInt(o):o)}},bb=t=>{let{write:e,read:r}=Hp(t,t+2n**128n-1n),o=t<0n?BigInt.asIntN:BigInt.asUintN;return{write:(n,s)=>e(n,s)===BigInt.asIntN(65,n)?n:Lo(BigInt.asUintN(128,n),16),read:(n,s)=>n instanceof Uint8Array&&n.length===16?o(128,St(n)):r(n,s)}},wb=(t,e)=>({write:r=>new Qf(t(Ht(r,typeof r=="number"&&Number.isFinite(t(r))===Number.isFinite(r),e))),read:r=>Ht(r,typeof r=="number","a number")}),_b=t=>Ht(t,typeof t=="string"&&/^\P{Cs}$/u.test(t),"one character");function tT(t){return Array.isArray(t)?Uint8Array.from(t,(e,r)=>ws(r,()=>pe.u8.read(e,""))):typeof t!="string"?Ht(t,t instanceof Uint8Array,"a Uint8Array"):Re(Ht(t,t.length%2===0&&!/[^0-9a-f]/i.test(t),"a Uint8Array, or two hex digits for each byte,"))}var kb=t=>{let e=r=>Ht(r,(t??r.length)===r.length,`a string of ${t} bytes`);return{write:r=>e(tT(r)),read:r=>e(new Uint8Array(Ht(r,r instanceof Uint8Array,"a string of bytes")))}},Sb=(t,e)=>({write:(r,o)=>e.write([...Ht(r,r instanceof t||Array.isArray(r),`a ${t.name}`)],o),read:(r,o)=>new t(e.read(r,o))});function rT(t){if(!Array.isArray(t))return pe.record(t);let e=pe.tuple(...t);return{write:(r,o)=>e.write(t.length>1?r:t.map(()=>r),o),read:(r,o)=>{let n=t.map((s,a)=>s.read(Ua(r)[a]??null,o));return t.length>1?n:n[0]}}}function vb(t){let[e=null,...r]=Array.isArray(t)?t:[t];return[pe.u32.read(e,""),r]}var pe={bool:yb("boolean","true or false"),string:yb("string","a text"),u8:La(0,2**8-1),u16:La(0,2**16-1),u32:La(0,2**32-1),u64:Hp(0n,2n**64n-1n),i8:La(-(2**7),2**7-1),i16:La(-(2**15),2**15-1),i32:La(-(2**31),2**31-1),i64:Hp(-(2n**63n),2n**63n-1n),u128:bb(0n),i128:bb(-(2n**127n)),f32:wb(Math.fround,"a number in the range of f32"),f64:wb(Number,"a number"),char:{write:_b,read:_b},bytes:kb(),byteArray:kb,unit:{write:()=>null,read:()=>{}},address:{write:(t,e)=>ue(Ht(t,typeof t=="string","an address"),e),read:(t,e)=>at(Ht(t,t instanceof Uint8Array&&t.length===32,"an address"),e)},option:t=>({write:(e,r)=>e===null?null:t.write(e,r),read:(e,r)=>e===null?null:t.read(e,r)}),list:(t,e)=>({write:(r,o)=>Array.from(Ua(r,e),(n,s)=>ws(s,()=>t.write(n,o))),read:(r,o)=>Ua(r,e).map(n=>t.read(n,o))}),set:t=>Sb(Set,pe.list(t)),map:(t,e)=>Sb(Map,pe.list(pe.tuple(t,e))),tuple:(...t)=>({write:(e,r)=>(Ua(e,t.length),t.map((o,n)=>ws(n,()=>o.write(e[n],r)))),read:(e,r)=>(Ua(e,t.length),t.map((o,n)=>o.read(e[n],r)))}),record:t=>{let e=Object.entries(t);return{write:(r,o)=>(Ht(r,typeof r=="object"&&r!==null,"a record"),e.map(([n,s])=>ws(n,()=>s.write(r[n],o)))),read:(r,o)=>{let n={...t};return e.forEach(([s,a],i)=>n[s]=ws(s,()=>a.read(Ua(r)[i]??null,o))),n}}},choice:(...t)=>({write:e=>t.indexOf(Ht(e,t.includes(e),`one of ${t.join(", ")}`)),read:e=>t[vb(e)[0]]??"unknown"}),variants:(...t)=>{let[e,r]=[pe.choice(...t.map(([o])=>o)),t.map(([,o])=>rT(o))];return{write:(o,n)=>{let{tag:s,value:a}=Ht(o,Object(o)===o,"an object with a tag"),i=ws("tag",()=>e.write(s,n)),l=ws(s,()=>r[i].write(a,n));return l.length>0?[i,...l]:i},read:(o,n)=>{let[s,a]=vb(o),[i,l]=[e.read(s,n),r[s]?.read(a,n)];return l===void 0?{tag:i}:{tag:i,value:l}}}}},qp=t=>Object.fromEntries(t.map(({name:e,type:r})=>[e,qr(r)])),oT=t=>t.every(({name:e},r)=>e===`${r}`)?Object.values(qp(t)):qp(t);function qr(t){return typeof t=="string"?pe[t]:"option"in t?pe.option(qr(t.option)):"list"in t?pe.list(qr(t.list)):"tuple"in t?pe.tuple(...t.tuple.map(qr)):"bytes"in t?pe.byteArray(t.bytes):"array"in t?pe.list(qr(t.array),t.len):"set"in t?pe.set(qr(t.set)):"map"in t?pe.map(qr(t.key),qr(t.map)):"record"in t?pe.record(qp(t.fields)):t.cases.every(e=>typeof e=="string")?pe.choice(...t.cases):pe.variants(...t.cases.map(e=>typeof e=="string"?[e,[]]:[e.name,oT(e.fields)]))}var nT=/[\n\u200c\u200d\u180e\u0600-\u0605\u06dd\u070f]|\u{1f3f4}[\u{e0030}-\u{e007a}]{3,7}\u{e007f}/u,sT=new RegExp(`(${nT.source})|[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]`,"gu"),Ke=t=>t.replace(sT,(e,r)=>r??"\uFFFD");function wu(t){let e=o=>Ge(t?.gas,o),r={memberRate:e("member_rate"),guestsRate:e("guests_rate")};return{sponsor:dt(t?.gas,"sponsor"),balance:e("balance"),kept:e("kept"),...r}}function Ab(t){return{fuel:Ge(t,"fuel"),gas:Ge(t,"gas"),price:t.price===void 0?0n:Ge(t,"price")}}var jp=162,Eb=105,aT=1024,$p=64,iT=128,Vp=new Uint8Array(32);function _u(t,e,r){let o=new Ve(t),n=fT(r),s=o.number(1),a=s,i=Array.from({length:o.number(1)},()=>{let[c,u,p]=[o.number(1),o.number(1),o.u64()],d=n[s+c];X(c<=Eb&&d!==void 0&&(d===2?u===iT:u<4),"a level of its path is malformed");let g=d===2?[o.take(32)]:Pb(o,u,2),w=Ob(s,c,p,Cb(n.slice(s,s+c)));return s+=c+1,{child:d,others:g,sum:p,tail:w}}),l=lT(o,r,n,s);o.end();let f=i.reduceRight((c,{child:u,others:p,tail:d})=>u===2?mT(p[0],he(c,d)):xo(he(...p.toSpliced(u,0,c),d)),l.hash);return X(a===(we(f,Vp)?0:e.depth),"its path begins at another depth"),X(we(f,e.hash)&&(i[0]??l).sum===e.sum,"its path leads to another root"),l.value}function lT(t,e,r,o){let n=t.number(1);if(n===0)return{hash:Vp,sum:0n};if(n===1){let[f,c]=[t.u64(),t.number(2)];X(c<=aT,"a value is too long");let u=t.take(c),p=c<=$p?u:xo(u,{key:We("smt-trie leaf value BLAKE3 key 1")});return{hash:Tb(e,p,o,f,c),sum:f,value:u}}if(n===2){let[f,c,u]=[t.take(32),t.u64(),t.number(2)];return X(!we(f,e),"it shows the key itself as another one"),{hash:Tb(f,t.take(u<=$p?u:32),o,c,u),sum:c}}X(n===3,"the end of its path is malformed");let s=t.number(1),[a,i,l]=[t.take(Math.ceil(s/5)),t.number(1),t.u64()];return X(s<=Eb&&o+s<jp&&i<8,"the end of its path is malformed"),X(!we(a,Cb(r.slice(o,o+s))),"its path ends before the key's"),{hash:xo(he(...Pb(t,i,3),Ob(o,s,l,a))),sum:l}}function fT(t){return[...(St(t)*3n**BigInt(jp)>>256n).toString(3).padStart(jp,"0")].map(Number)}var Cb=t=>Uint8Array.from({length:Math.ceil(t.length/5)},(e,r)=>parseInt(t.slice(5*r,5*r+5).join("").padEnd(5,"0"),3)),Pb=(t,e,r)=>Array.from({length:r},(o,n)=>e>>n&1?t.take(32):Vp),Wp=(t,e)=>he(t,new Uint8Array(e-t.length)),Ob=(t,e,r,o)=>he(Uint8Array.of(1,t,e),Se(8,r),Wp(o,21)),Tb=(t,e,r,o,n)=>xo(Wp(he(t,Wp(e,$p),Uint8Array.of(2,r,0),Se(8,o),Se(2,n)),128)),uT=[1779033703,3144134277,1013904242,2773480762],cT=[2,6,3,10,7,0,4,13,1,11,12,5,9,14,15,8],dT=[[0,4,8,12],[1,5,9,13],[2,6,10,14],[3,7,11,15],[0,5,10,15],[1,6,11,12],[2,7,8,13],[3,4,9,14]],pT=10;function mT(t,e){let r=a=>{let i=new Ve(a);return Array.from({length:a.length/4},()=>i.number(4))},o=Uint32Array.from([...r(t),...uT,0,0,e.length,pT]),n=(a,i,l,f,c)=>{o[a]=o[a]+o[i]+l;let u=o[f]^o[a];o[f]=u>>>c|u<<32-c},s=r(e);for(let a=0;a<7;a++){for(let[i,[l,f,c,u]]of dT.entries())n(l,f,s[2*i],u,16),n(c,u,0,f,12),n(l,f,s[2*i+1],u,8),n(c,u,0,f,7);s=cT.map(i=>s[i])}return he(...Array.from({length:8},(a,i)=>Se(4,(o[i]^o[i+8])>>>0)))}function Bb(t,e,r,o){let n=new Ve(t),{accounts:s,supply:a}=Gp(n,e),i=n.take(n.number(4));n.end();let l=_u(i,{hash:s,sum:a,depth:o},r);if(!l)return{balance:0n,nextSeq:0n};X(l.length===16,"the account is malformed");let f=new Ve(l);return{balance:f.u64(),nextSeq:f.u64()}}function Rb(t,e,r,o){let n=new Ve(t),{objects:s}=Gp(n,e),a=n.number(1)===0?void 0:n.take(n.number(4)),i=n.take(n.number(4));n.end();let l=_u(i,{hash:s,sum:0n,depth:0},Ae("smt 2026-12-22 object key",he(r,o)));return X(a?l&&we(l,Ae("smt 2026-12-22 object value",a)):!l,"the state has another value"),a}var Mb=(t,e)=>Ae("smt 2026-11-20 transaction key",he(t,Se(8,e)));function Lb(t,e){let{history:r}=Gp(t,e),[o,n,s]=[t.u64(),t.take(4),t.take(32)],[a,i]=[t.take(t.number(4)),t.take(t.number(4))],l=Ae("smt 2026-11-20 epoch transactions",he(Se(8,o),s,n)),f=hT(a,l,o-1n,e.epoch);return X(we(Ae("smt 2026-11-20 history root",he(Se(8,e.epoch),f)),r),"it is of another history"),{epoch:o,valueOf:c=>_u(i,{hash:s,sum:0n,depth:0},c)}}function Gp(t,{stateRoot:e}){let r=t.at,[o,n]=[t.take(32),t.u64()];t.take(64);let[s,a]=[t.take(32),t.take(32)];return t.take(40),X(we(Ae("smt 2026-11-20 shard state",t.since(r)),e),"it is of another state than its header"),{accounts:o,supply:n,history:s,objects:a}}function hT(t,e,r,o){let n=new Ve(t);X(n.u64()===r&&n.u64()===o&&r<o,"it is of another epoch");let s=(i,l)=>xo(he(i,l),{key:We("smt-trie history node BLAKE3 k 1")}),a=xo(e,{key:We("smt-trie history leaf BLAKE3 k 1")});for(let[i,l]=[r,o-1n];l>0n;[i,l]=[i>>1n,l>>1n])i%2n===1n?a=s(n.take(32),a):i<l&&(a=s(a,n.take(32)));return n.end(),a}var Ub=We("hist"),gT=128,xT=512,yT=2,bT=0,zp=2,Kp="it is from before a restart. `smt-node verify` exchanges it for a valid one",al=t=>we(t.subarray(0,Ub.length),Ub);function Sn(t,e,r,{mustBeSigned:o=!1,refuseClosed:n=!1}={}){let{address_prefix:s}=e,{header:a,signatures:i,handOvers:l,slot:f,tag:c,reader:u}=Xp(t);X(c===zp||c===bT&&!o,"it is not of a payment");let{id:p,payer:d,payee:g,amount:w,seq:y,memo:S=new Uint8Array,...b}=(c===zp?_T:wT)(u,f.valueOf);u.end();let A=new Ve(a.home),[k,T,E]=[A.number(4),A.number(1),A.number(4)];X(c!==zp||$e(d,T)===E,"the payer is in another shard"),X((r?[r]:[d,g]).some(F=>$e(F,T)===E),"it is of another shard");let O={id:le(p),payer:at(d,s),payee:at(g,s),amount:w,memo:S,memoText:ko(S),seq:y,network:k,epoch:f.epoch,receipt:le(t),signers:i.map(({replica:F})=>F),...b},P=e.ancestors.find(F=>F.network===k);if(P){let F=P.lastHeaders.some(H=>we(H,a.digest));return X(F&&i.length+l.length===0,Kp),{...O,served:{since:0n,until:a.epoch}}}X(T===e.level,"it is of another network");let W=e.succession(E),q=W.follow(l),M=q.at(-1);X(M.owns(a),"it is of another committee"),X(we(W.at(a.epoch).digest,M.digest),"its committee had closed before"),n?W.certify(a,i):M.checkHeader(a,i);let $=W.handOvers[q.length-1]?.header.epoch;return{...O,served:{since:M.since,...$!==void 0&&{until:$}}}}function Xp(t){let e=new Ve(wo(t,"hist")),[r,o]=[Ho(e),vp(e)],n=e.list(xn,()=>_o(e)),s=Lb(e,r),a=e.number(1);return{header:r,signatures:o,handOvers:n,slot:s,tag:a,reader:e}}function wT(t,e){let r=t.at-1,[o,n,s,a,i]=[t.take(32),t.u64(),t.take(32),t.take(32),t.u64()],l=kT(t,i),f=e(Ae("smt 2026-12-30 history record",t.since(r)));return X(f?.length===1&&f[0]===yT,"the history does not have its record"),{id:s,payer:o,payee:a,amount:l.adjustment?0n:i,seq:n,...l}}function _T(t,e){let{id:r,payerKey:o,signature:n,payee:s,amount:a,seq:i,memo:l,requestId:f}=ol(t),c=_n(o),u=e(Mb(c,i));return X(u?.[0]===0&&we(u.subarray(1),r),"the history does not have the payment"),X(Zi(n,r,o),"the payer has not signed"),{id:r,payer:c,payee:s,amount:a,seq:i,memo:l,...f&&{requestId:f}}}function kT(t,e){let r=t.number(1);return r===0?{memo:t.sized(Ba)}:r===1?{answer:t.sized(wn)}:r===4?{adjustment:t.number(1)?-e:e}:(X(r===2,"its credit is malformed"),{refusal:{kind:ko(t.sized(gT)),text:ko(t.sized(xT))}})}var ST=109,vT=1024,AT=10,TT=ps(16,t=>Ae("smt 2026-11-20 batch header",t)),ET=ps(256,(...t)=>Ae("smt 2026-11-20 applied",he(...t))),Ib=ps(256,(t,e)=>Ae("smt 2026-11-20 batch node",he(t,e))),CT=ps(16,t=>_n(t));function Ia(t,e,r){if(al(t))return Sn(t,e,void 0,{mustBeSigned:!0});let{network:o,address_prefix:n,level:s}=e,a=new Ve(wo(t,"rcpt")),i=a.number(4);X(!e.ancestors.some(N=>N.network===i),Kp),X(i===o&&a.number(1)===s,"it is of another network");let[l,f,c]=[a.number(4),a.take(32),a.number(1)];a.take(8);let[u,p]=[a.take(32),a.number(2)];a.take(25);let d=TT(a.since(0)),{id:g,payerKey:w,payee:y,amount:S,memo:b,seq:A,requestId:k,...T}=ol(a);X(T.network===o,"the payment is of another network");let E=a.number(2),O=a.list(AT,()=>a.take(32));X(E<p&&p<=vT,"the payment has no place in the batch"),X(we(PT(T.bytes,E,p,O),u),"the payment is not in the batch");let P=a.list(No,()=>{let N=a.at,Q=a.number(1);X(a.number(2)===p,"a signature is of another batch");let Z=a.take(Math.ceil(p/8));X((Z[E>>3]>>(E&7)&1)===1,`replica ${Q} has not applied the payment`),X(p%8===0||Z.at(-1)>>p%8===0,"it has spare bits");let te=a.u64(),se=ET(f,d,a.since(N));return{replica:Q,openEpoch:te,applied:se,signature:a.take(64)}}),W=a.list(xn,()=>_o(a));a.end();let q=CT(w);X($e(q,s)===l,"the payer is in another shard"),X(r&&we(r,T.bytes)||Zi(T.signature,g,w),"the payer has not signed");let M=e.succession(l),$=M.follow(W),F=$.at(-1),H=$.slice(-2).find(N=>we(N.digest,f));X(H&&c<H.members.length,"it is of another committee"),H.checkQuorum(P,N=>P[N].applied);let z=P.reduce((N,{openEpoch:Q})=>Q>N?Q:N,0n);X(H===F||z<=F.since,"its committee had closed before");let j=M.handOvers[$.indexOf(H)]?.header.epoch;return X(we(M.at(H.since).digest,H.digest)&&(j===void 0||P.some(({openEpoch:N})=>N<=j+1n)),"its committee had closed before"),{id:le(g),...k&&{requestId:k},payer:at(q,n),payee:at(y,n),amount:S,memo:b,memoText:ko(b),seq:A,network:o,epoch:z,receipt:le(t),signers:P.map(({replica:N})=>N),served:H===F?{since:H.since}:{since:H.since,until:F.since-1n}}}var Fb=t=>ol(al(t)?Xp(t).reader:new Ve(wo(t,"rcpt").subarray(ST)));function PT(t,e,r,o){let n=Ae("smt 2026-11-20 batch leaf",t),s=0;for(let[a,i]=[e,r];i>1;[a,i]=[a>>1,i+1>>1]){if(a%2===0&&a===i-1)continue;let l=o[s++];X(l,"its path is too short"),n=a%2?Ib(l,n):Ib(n,l)}return X(s===o.length,"its path is too long"),n}var Yp="oldest",OT=100,BT=256,RT=500,MT=20,LT=8,il=t=>ms(t)&&t.length<=BT;async function*Nb(t,e,r){ue(e);let o,n,s=new ve(r);do{let a=async()=>{let f=await t.call("smt_getAccountHistory",{address:e,before:o},s);try{let c=Wb(f,e);return X(c.every(({cursor:u},p)=>u<(c[p-1]?.cursor??n??"g")),"its entries are out of order"),X(f.next===void 0||il(f.next)&&f.next!==o,"its next page is malformed"),{entries:c,next:f.next}}catch(c){return Tt(c)}},{entries:i,next:l}=await t.repeat(a,s);yield*i,i.length>0&&(s=new ve(r)),[o,n]=[l,i.at(-1)?.cursor??n]}while(o!==void 0)}function Hb(t,e,r){ue(e);let o=new ve(r);return t.repeat(async()=>{let n={address:e,after:"now"},{next:s}=await t.call("smt_getAccountHistory",n,o);if(!il(s))throw He("its next page is malformed");return s},o)}var qb=(t,e,r)=>jb(r,o=>$b(t,e,o,n=>n,r));function ku(t,e,r){let o=({payment:n,time:s,cursor:a})=>({...n,time:s,cursor:a});return jb(r,n=>$b(t,e,n,o,r,"received"))}function jb(t,e){let r={cursor:t?.after!==Yp&&t?.after||void 0},o=()=>r.cursor;return Object.defineProperty(e(r),"cursor",{get:o})}function Db(t,e,r){return r?"returned":e===t&&!er(ue(e))?"collected":"received"}async function*$b(t,e,r,o,n={},s){let a=n.after===Yp,i=a?"":n.after??"";if(!il(i))throw new L("invalid_value",'`after` must be a cursor, or "oldest"');let l=typeof e=="function"?await e():e;ue(l);let f=await t.network(new ve(n,1/0)),c=ue(l,f.address_prefix),u=l.toLowerCase(),p,d=i,g=0,w=0;function y({adjusted:T,direction:E,counterparty:O,returned:P}){return T?"adjusted":E==="out"?"paid":Db(u,O,P)}async function S({id:T,cursor:E},O){try{let P={id:T,address:u,cursor:E},{receipt:W}=await t.call("smt_getHistoryReceipt",P,O);return Sn(qe(W),f,c)}catch(P){if(nr(P,"not_yet")&&++w%MT>0)return;throw P}}async function b(T,E){let[{id:O,time:P,cursor:W},q]=[T,y(T)],M=q==="paid"||q==="adjusted"?u:T.counterparty,$=ue(M),H=$e($,f.level)===$e(c,f.level)&&!er($)&&q!=="collected"&&T.network===void 0?Ia(qe((await t.call("smt_getReceipt",{id:O},E)).receipt),f):await S(T,E);if(!H)return;let z=!!(H.answer||H.refusal),j=H.payee===u&&H.amount>0n&&q===Db(u,M,z),N=H.adjustment?q==="adjusted":q==="paid"||j;X(H.id===O&&H.payer===M&&N,"the receipt does not match its entry");let Q=z?0n:f.feeOf(H),Z=H.adjustment??(q==="paid"?-H.amount-Q:H.amount);return{kind:q,amount:Z,payment:H,time:P,cursor:W}}async function A(T){for(;;){if(r.cursor=i||void 0,!p){let q={address:u,after:i||(a?Yp:"")},M=await t.call("smt_getAccountHistory",q,T),$=Wb(M,u);X($.every(({cursor:F},H)=>F>($[H-1]?.cursor??i)),"its entries are out of order"),X(il(M.next)&&M.next>=($.at(-1)?.cursor??i),"its next page is malformed"),p={entries:$,next:M.next}}let{entries:E,next:O}=p,P=E.findIndex(q=>!s||y(q)===s);if(P<0){if([i,p]=[O,void 0],E.length===0)return;continue}let W=await b(E[P],T);return W?([i,p,w]=[W.cursor,{entries:E.slice(P+1),next:O},0],W):void 0}}function k(T){if(p=void 0,g=nr(T,"pruned","undone","invalid_params")?g+1:0,g<LT)return Tt(T);if(!nr(T,"pruned")&&i!==d){i=d;return}let{kind:E,message:O,details:P}=T,W='. Use a node with an archive, or pass "oldest" as `after` to accept a part';throw new L(E,E==="pruned"?O+W:O,!1,P)}for(let T=new ve(n,1/0);;){let E=await t.repeat(()=>A(T).catch(k),T);g=0,E?(d=i,yield o(E),T=new ve(n,1/0)):await t.until(fu(RT),T)}}function Wb({entries:t},e){return X(Array.isArray(t)&&t.length<=OT,"its entries are malformed"),t.map(r=>{let{id:o,direction:n,counterparty:s,stage:a,cursor:i,returned:l=!1,collected:f=!1}=r,c=qe(r.memo),u=new Date(dt(r,"time"));X(!Number.isNaN(u.getTime()),"an entry has no time"),qe(o,32),ue(s,un(e));let p=typeof l=="boolean"&&typeof f=="boolean",d=(n==="in"||n==="out")&&typeof a=="string"&&/^[a-z_]{1,32}$/.test(a);X(p&&d&&il(i)&&c.length<=Ba,"an entry is malformed");let g=S=>r[S]===void 0?void 0:Ge(r,S),w={amount:Ge(r,"amount"),fee:g("fee")??0n,seq:Ge(r,"seq"),epoch:g("epoch")},y=r.refusal!==void 0&&{refusal:{kind:dt(r.refusal,"kind"),text:dt(r.refusal,"text")}};return{id:o,direction:n,counterparty:s,...w,time:u,memo:c,memoText:ko(c),stage:a,returned:l,...y,collected:f,adjusted:r.adjusted===!0,...Number.isInteger(r.network)&&{network:r.network},cursor:i}})}var UT="smt 2026-12-28 login",IT=72,Su=class{#e;#t;#r=new Map;constructor(e,r){this.#e=e,this.#t=r}request(e,r,{signer:o,needsLogin:n},s,a){if(!o)return this.#t.request(e,r,s,a);let i=le(Qt(o)),l=(u,p)=>{let d=g=>{if(!g.is("login_required","bad_login"))return a(g);this.#o(i,u),p(g)};return this.#t.request(e,r,s,d,u?.hex)},f=async()=>{let u=this.#n(i)??{generation:this.#t.generation,signing:this.#s(o)};this.#r.set(i,u);try{u.hex=await u.signing,this.#t.expect(u.generation),l(u,a)}catch(p){this.#o(i,u),a(ns(p))}},c=this.#n(i);return c?.hex?l(c,f):n?(f(),()=>{}):l(void 0,f)}#n(e){let r=this.#r.get(e);return r?.generation===this.#t.generation?r:void 0}#o(e,r){this.#r.get(e)===r&&this.#r.delete(e)}async#s(e){let[{generation:r},o]=[this.#t,We(this.#t.host)],{hash:n}=await this.#e.network(),s=Dr(await this.#e.call("smt_getChallenge"),"challenge");if(this.#t.expect(r),s.length!==IT||!le(s).startsWith(n))throw He("it has no challenge for this network");let a=he(s,Qt(e),Se(4,o.length),o);return le(await this.#t.until(ya(e,UT,a),new ve({},1/0)))}};function FT(t){let[e,r]=[String.fromCharCode(...t.list(12,()=>t.number(1))),t.number(1)];return X(/^[A-Za-z]+$/.test(e)&&r<=18,"its currency is invalid"),{name:e,decimals:r}}function DT(t){let[e,r]=[t.number(4),le(t.take(32))],[o,n]=[t.u64(),t.number(1)],s=t.list(3**Yi,()=>t.take(48).subarray(8,40));return{network:e,hash:r,fee:o,level:n,lastHeaders:s}}var NT=2**31,Vb=296,HT=1024,qT=2**22,Gb=["value","development","value","test"],ll=class{hash;network;kind;address_prefix;level;prices;currency;fee;isDevelopment;isClosed;epochMs;hasProofs;verifyingKey;ancestors=[];#e;#t=new Map;#r=new Map;constructor(e,r,o){Ur(this);let n=wo(e,"gens"),s=new Ve(n);this.network=s.number(4);let a=s.number(1);if(X(a<Gb.length,"its purpose is unknown"),a===2||a===3&&s.number(1)===1){let[b,A]=[s.take(Vb),s.take(s.number(1)?Vb:0)];this.verifyingKey={bytes:he(b,A),hash:o}}this.hasProofs=o.some(b=>b!==0),this.kind=Gb[a],this.address_prefix=Ni[this.kind],this.isDevelopment=this.kind==="development"&&this.network>=NT,this.level=s.number(1),X(this.level<=Yi,"it has too many shards");let i=3**this.level;this.epochMs=s.number(4),this.#e=s.list(i,()=>s.list(No,()=>s.take(Sp))),X(this.#e.length===i&&this.#e.every(({length:b})=>b>=3),"a shard has no committee");let l=s.list(qT,()=>(s.take(32),s.u64())),f=()=>s.list(No*3**Yi,()=>s.take(32));f(),s.take(22),s.number(1)===1&&(this.prices={fee:s.u64(),unitPrice:s.u64(),unitsMax:s.number(4)}),this.fee=this.prices?.fee??0n,f();let c=()=>s.isAtEnd?void 0:s.number(1),u=c();this.isClosed=u===1;let p=this.isClosed?c():u;p===2&&(this.currency=FT(s));let d=p===2?c():p;d===3&&s.take(640);let g=d===3?c():d;if(X(g===void 0||g===4,"it has more than it should"),g===4){this.ancestors=s.list(HT,()=>DT(s));for(let b of s.list(i,()=>new Ve(s.take(80).subarray(32))))l.push(b.u64());s.take(45*s.number(1))}s.end();let w=l.reduce((b,A)=>b+A,0n),y=Ki(Ae("smt 2026-11-20 genesis file",n)),S=Ta([BigInt(this.network),...y,St(r),w,St(o)]);this.hash=le(Lo(S,32))}verifyReceipt(e){return Xi("bad_receipt","the receipt proves nothing",()=>{let r=Jt(e)?e:qe(e);return al(r)?Sn(r,this):Ia(r,this)})}feeOf(e){return(this.ancestors.find(({network:r})=>r===e.network)??this).fee}registry(e){let r=this.#r.get(e)??jT(this.level,e);return this.#r.set(e,r),r}succession(e){let r=this.#t.get(e);if(!r){let o=he(Se(4,this.network),Se(1,this.level),Se(4,e));r=new ou(new ru(o,this.#e[e])),this.#t.set(e,r)}return r}};function Fa(t,e){let r=Xi("wrong_network","the endpoint's genesis cannot be verified",()=>{let{file:o,root:n,verifying_key_hash:s}=t;return X(o!==void 0,"the reply does not contain the genesis file"),new ll(Jt(o)?o:qe(o),qe(n,32),s===void 0?new Uint8Array(32):qe(s,32))});if(e===void 0||r.hash===e.toLowerCase())return r;throw new L("wrong_network",`the endpoint belongs to another network, whose genesis hash is ${r.hash}`)}function jT(t,e){for(let[r,o]=[0,0];;r++){let n=Ae("smt 2026-12-22 built-in object",he(Se(1,t),Se(4,e),Se(4,r))).subarray(0,16),s=he(n,n.map(a=>~a));if($e(s,t)===e&&++o===2)return s}}var[$T,WT,VT,GT,zT]=[1,2,3,12,13],zb=524288,Zp=64e3,KT=6e7,fl=t=>le(Ae("smt 2026-12-22 program",t));async function Kb(t,e,r,o){if(!Jt(e)||le(e.subarray(0,4))!=="0061736d")throw new L("invalid_value","a module is a Uint8Array with WebAssembly, as `smt-node object build` makes it");if(e.length>zb)throw new L("invalid_value",`the module has ${e.length} bytes; at most ${zb} are allowed`);let[n,s]=[fl(e),bn(o)],a=await vu(t,r,s);if(await XT(t,n,s))return n;let[i,l]=[xa(n,"a program's hash"),Math.ceil(e.length/Zp)];for(let f=0;f<l;f++)await a($T,i,f,e.subarray(f*Zp,(f+1)*Zp));return await a(WT,i,l),n}async function Xb(t,e,r,o,n){let[s,a]=[xa(e,"a program's hash"),bn(n)],{address_prefix:i}=await t.network(a),l=n?.near===void 0?void 0:ue(n.near,i),f=await vu(t,r,a,l),c=o(i),u=await f(VT,s,...l||c.length>0?[Fo(c)]:[],...l?[l]:[]);if(u.length!==34||u[0]!==88||u[1]!==32)throw new L("unexpected_answer","the registry has answered no address");return at(Do(u),i)}async function Yb(t,e,r,o,n){let s=bn(n),{address_prefix:a}=await t.network(s),i=[ue(e,a),ue(r,a)];await(await vu(t,o,s,i[0]))(GT,...i)}async function Zb(t,e,r,o,n){let[s,a]=[pe.u64.write(r,""),bn(n)],i=ue(e,(await t.network(a)).address_prefix);await(await vu(t,o,a,i))(zT,i,s)}function XT(t,e,r){return t.repeat(async()=>{try{return fl(Dr(await t.call("smt_getProgram",{program:e}),"module"))===e}catch(o){if(o instanceof L&&o.is("unknown_program"))return!1;throw o}},r)}async function Jp(t,e,r){let o=await t.network(e),{level:n,address_prefix:s}=o,a=await t.repeat(async()=>{if(r)return $e(r,n);let i=await t.call("smt_nodeInfo"),l=n===0?[]:dt(i,"shard").split(".");if(l.length!==n||!l.every(f=>/^[012]$/.test(f)))throw He("it names no shard of this network");return l.reduce((f,c)=>3*f+Number(c),0)},e);return at(o.registry(a),s)}async function vu(t,e,r,o){let n=await Jp(t,r,o);return async(s,...a)=>{try{return(await t.calls().make(e,{...gu(n,s,a),fuel:KT},r)).answer}catch(i){throw i instanceof L&&i.kind==="no_gas"&&(i.message+="; in code, buy gas for the signer's key with `wallet.buyGas`"),i instanceof L&&["state_full","too_few_units"].includes(i.kind)&&(i.message+="; buy storage for the signer's key with `wallet.buyStorage` or `smt-node object fund`"),i}}}var YT=200,ZT=10,Au=class{#e;#t;#r=new Set;#n=new Map;#o=new Map;#s=new Set;#a=!1;constructor(e,r){this.#t=r,this.#e=e}add(e){let r={...e,start:0,refusals:0};return this.#r.add(r),this.#e.isClosed?queueMicrotask(()=>this.#p(r,Nr())):this.#l(r),()=>this.#p(r)}get isEmpty(){return this.#r.size===0}opened(){for(let e of this.#r)this.#l(e)}lost(){this.#n.clear(),this.#o.clear(),this.#a=!1;for(let e of this.#r)e.id=void 0}endAll(e){for(let r of[...this.#r])this.#p(r,e)}notified(e){this.#f(e),this.#a=e.more===!0,this.#c()}patched({subscription:e,ordinal:r,patch:o,more:n}){let s=this.#n.get(e);s&&this.#u(s,()=>{s.answer=Xy(s.answer??new Uint8Array,o),this.#i(s,{ordinal:r,answer:s.answer.slice()})}),this.#a=n,this.#c()}#f({subscription:e,closed:r,event:o}){let n=this.#n.get(e);if(!n)return;if(r==="finished")return this.#p(n,new L("pruned","the node no longer has what comes next"));if(r!==void 0)return this.#g(n,new L(r==="behind"?r:"ended","the node has ended the subscription"));let{signer:s,needsLogin:a}=n.login;if(!s||a||o?.error?.data?.kind!=="login_required")return this.#u(n,()=>this.#i(n,o));n.login={signer:s,needsLogin:!0},this.#l(n)}#i(e,r){if(e.object===void 0)return e.event(r);e.check?.(r),this.#o.set(e,{event:r,ordinal:Ge(r,"ordinal")}),this.#s.delete(e)}#c(){if(this.#a||this.#o.size===0)return;let e=new Set([...this.#s].map(({object:o})=>o)),r=new Map;for(let[o,{event:n,ordinal:s}]of this.#o)e.has(o.object)||(s>(r.get(o.object)??-1n)&&r.set(o.object,s),this.#o.delete(o),o.hasDelivered=!0,this.#u(o,()=>o.event(n)));for(let o of this.#r){let n=r.get(o.object);n!==void 0&&!this.#s.has(o)&&ho(o.confirmed,n)}}#u(e,r){try{r()}catch(o){this.#g(e,o instanceof L&&o.retryable?o:He("an event is malformed"))}}#l(e){if(this.#m(e),!this.#e.isOpen)return;let{start:r}=e,o=a=>e.start===r&&this.#d(e,a),n=({subscription:a})=>{if(typeof a!="string"||this.#n.has(a))return o(He("it names no new subscription"));if(e.start!==r)return this.#x(a);Object.assign(e,{id:a,reportAt:void 0,refusals:0}),this.#n.set(a,e)},s=e.request();e.object=s?.topic==="answer"?String(s.address).toLowerCase():void 0,this.#t.request("smt_subscribe",s,e.login,n,o)}#d(e,r){if(!(r.retryable||r.is("connection_full")&&e.refusals++<ZT))return this.#p(e,r);this.#g(e,r),r.is(...gs)&&Date.now()>(e.reportAt??=Date.now()+Pa)&&(e.reportAt=void 0,ho(e.failed,r))}#g(e,r){this.#m(e);let o=Bp(this.#e,r,YT);this.#r.has(e)&&(e.timer=setTimeout(()=>this.#l(e),o))}#p(e,r){this.#r.delete(e)&&(this.#m(e),this.#s.delete(e)&&queueMicrotask(()=>this.#c()),r&&ho(e.failed,r))}#m(e){e.start++,this.#o.delete(e),e.hasDelivered&&this.#r.has(e)&&this.#s.add(e),clearTimeout(e.timer),this.#n.delete(e.id)&&this.#x(e.id),e.id=e.answer=void 0}#x(e){let r=()=>{};this.#e.isOpen&&this.#e.request("smt_unsubscribe",{subscription:e},r,r)}};var JT=0,vn=class{number=JT++;#e;#t;#r;#n;#o;#s=new bu(this);#a;#f=[];#i;constructor(e,r={}){Ur(this);let o=[...new Set([e].flat().map(QT))];if(o.length===0)throw new L("invalid_value","a connection needs at least one endpoint");if(typeof r!="object")throw new L("invalid_value","the second argument has the options, such as { genesis }");let n=r.WebSocket??globalThis.WebSocket;if(!n)throw new L("not_available","this Node has no WebSocket: start it with --experimental-websocket, or pass one in the options");this.#e={...r},this.#i=r.network instanceof ll?r.network:void 0;let s=this.#i?.hash??r.genesis;this.#t=s===void 0?void 0:le(xa(s,"a genesis hash")),this.#r=new lu(o,n,this.#t,{opened:()=>{this.#o.opened(),ho(r.status,!0)},lost:()=>{this.#o.lost(),ho(r.status,!1)},hasSubscriptions:()=>!this.#o.isEmpty,notified:a=>this.#o.notified(a),patched:a=>this.#o.patched(a),unusable:a=>this.#o.endAll(a)}),this.#n=new Su(this,this.#r),this.#o=new Au(this.#r,this.#n),this.#a=new hu(this,this.#r,this.#s)}get endpoints(){return this.#r.endpoints}async call(e,r={},o={}){let n=new ve(o,1/0);n.check();let s=()=>{};return n.race(new Promise((a,i)=>s=this.#n.request(e,r,o,a,i))).finally(s)}insist(e,r={},o={}){return this.repeat(()=>this.call(e,r,{signer:o.signer}),o)}async repeat(e,r){return tb(this.#r,e,new ve(r))}until(e,r){return this.#r.until(e,r)}leave(e){this.#r.leave(e)}info(e){return this.insist("smt_nodeInfo",{},e)}async network(e){if(this.#r.isClosed)throw Nr();if(this.#i)return this.#i;let r=0,o=s=>{throw s instanceof L&&s.is("wrong_network","no_genesis")&&++r<this.endpoints?He(s.message):s},n=await this.repeat(()=>this.#c().catch(o),e);if(this.#t===void 0&&!n.isDevelopment){let s="pass its genesis hash, from a source that you trust: new Connection(endpoints, { genesis })";throw new L("no_genesis",`this is no development network, so ${s}`)}return this.#i??=n,this.#r.genesis=this.#i.hash,this.#i}#c=Oa(async()=>{let e=a=>this.call("smt_getGenesis",a).catch(Tt),{genesisFile:r}=this.#e,o=await e({}),n=this.#f[this.#r.generation%this.endpoints]??=new Ma,s=r?{...o,file:r}:await n.finish(o,e);if(s.file!==void 0)return Fa(s,this.#t);throw new L("no_genesis","the endpoint does not send the genesis file; pass it as the option `genesisFile`")});async newId(e,r){return this.#s.newId(e,new ve(r))}async verifyReceipt(e,r){return(await this.network(r)).verifyReceipt(e)}history(e,r){return Nb(this,e,r)}changes(e,r){return qb(this,e,r)}async newestCursor(e,r){return Hb(this,e,r)}incoming(e,r){return ku(this,e,r)}subscribe(e,r,o,n={}){return this.follow({request:e,event:r,failed:o,login:n})}follow(e){return e.login.signer&&Qt(e.login.signer),this.#o.add(e)}publish(e,r,o){return Kb(this,e,r,o)}create(e,r,o){return this.createWith(e,r,pe.tuple(),[],o)}createWith(e,r,o,n,s){return Xb(this,e,r,a=>o.write(n,a),s)}handOver(e,r,o,n){return Yb(this,e,r,o,n)}async gas(e,r){return ue(e),this.repeat(async()=>wu(await this.call("smt_getResources",{address:e})),r)}giveGas(e,r,o,n){return Zb(this,e,r,o,n)}link(){return this.#r}calls(){return this.#a}close(){this.#r.close(),this.#o.endAll(Nr())}};function QT(t){try{let e=new URL(t);if(e.hash="",/^(ws|http)s?:$/.test(e.protocol))return e.href.replace(/^http/,"ws")}catch{}throw new L("invalid_value","an endpoint is a URL that begins with ws://, wss://, http:// or https://")}var eE=["signed","payment","message","reply","call","schedule"];function Jb(t){let[e,r]=[dt(t,"origin"),hs(t,"log")];if(!eE.includes(e)||r.some(o=>typeof o!="string"))throw He("an operation is malformed");return{id:dt(t,"id"),ordinal:Ge(t,"ordinal"),origin:e,caller:dt(t,"caller"),seq:Ge(t,"seq"),method:Qi(t,"method"),arguments:Dr(t,"arguments"),time:Number(Ge(t,"time_us"))/1e3,amount:t.amount===void 0?0n:Ge(t,"amount"),...Tu(t),events:hs(t,"events").map(tE),log:r,sent:hs(t,"sent").map(rE),...t.gas!==void 0&&{gas:Ge(t,"gas")},...t.payer==="caller"&&{payer:"caller"}}}function Tu(t){if(t.error===void 0)return{answer:Dr(t,"answer")};let e=L.from(t.error);if(e.is("bad_reply"))throw e;return{error:e}}function tE(t){let e={object:dt(t,"object"),name:dt(t,"name"),bytes:Dr(t,"value")};try{return{...e,value:Do(e.bytes)}}catch{return{...e,value:void 0}}}function rE(t){return{id:dt(t,"id"),from:dt(t,"from"),to:dt(t,"to"),amount:Ge(t,"amount"),...t.method!==void 0&&{method:Qi(t,"method")},reply:t.reply===!0}}var oE=1024;function Eu(t,{newestOnly:e=!1}={}){let r=(o={})=>nE(t(),e,o);return{watch(o,n){let[s,a]=[!1,!1],i=f=>a&&f.is("closed")||console.error(f),l=t()(f=>{a=!0,s||ho(o,f)},f=>s||ho(n??i,f));return()=>{s=!0,l()}},values:r,[Symbol.asyncIterator]:()=>r()}}async function*nE(t,e,r){let o=[],n,s=()=>{},a=i=>{e&&(o.length=0),o.push(i)>=oE&&(n?.(),n=void 0),s()};try{for(;;){let i=new ve(r,1/0);o.length===0?(n??=t(f=>a({value:f}),f=>f.retryable||a(f)),await i.race(new Promise(f=>s=f))):i.signal?.aborted&&i.check();let l=o.shift();if(l instanceof L)throw l;yield l.value}}finally{n?.()}}var sE=400;async function Qb(t,e,r,o){let[n,s]=[new ve(o),{...e,signed:!0}],a=u=>{let p=`the call has run, but not all its messages have an outcome: ${u}`;return new L("messages_pending",p,!1,s)},i=async()=>{let u=await t.call("smt_getTrace",e,r).catch(d=>{if(d.is("unknown_operation"))return{progress:"pending"};throw d}),p=u.refusal&&["kind","text"].map(d=>dt(u.refusal,d));return{progress:dt(u,"progress"),refusal:p}},l=async()=>{for(;;){let u=await t.repeat(i,n);if(u.progress!=="pending")return u;await n.sleep(sE)}},{progress:f,refusal:c}=await l().catch(u=>{throw a(u.message)});if(c){let[u,p]=c,d=`the call has run, but a message was refused with ${u}: ${p}`;throw new L("message_refused",d,!1,{...s,refusal:u}).copy({final:!0})}if(f!=="complete")throw a("they are too many")}var aE=8e3,Qp=t=>le(Ae("smt 2026-12-22 object payment",Re(t)));function Cu(t,e,r,o){let n={id:r.id,object:r.payee,timeout_ms:aE},s=async()=>{let{receipt:a}=await t.call("smt_getOutcome",n,o);return iE(e,r,a,{refuseClosed:!0})};return t.repeat(()=>s().catch(Tt),o)}function iE(t,{id:e,payer:r,payee:o},n,s){let a=Sn(qe(n),t,ue(o),s),i=a.id===Qp(e)&&a.payer===o&&a.payee===r;return X(i&&(a.answer||a.refusal),"the outcome is of another payment"),a}function Pu(t,{answer:e,refusal:r,receipt:o}){if(!r)return{...t,stage:"credited",answer:e,replyReceipt:o};let[{kind:n,text:s},{id:a}]=[r,t];return new L(n,s||n,!1,{id:a},void 0,!0).copy({final:!0})}var ul=1e3,lE=400,fE=16,uE=3,cE=["seq_used","seq_conflict","void","id_used"],Ou=class{constructor(e,r,o){this.network=r;this.#e=e,this.#t=o,this.#r=Qt(o),this.address=at(_n(this.#r),r.address_prefix)}network;address;#e;#t;#r;#n=0n;balance(e){let r=async()=>{let o=await this.#e.call("smt_getAccount",{address:this.address},e).catch(n=>{if(!nr(n,"unknown_account"))throw n;return{balance:"0",next_seq:"0"}});return this.#a(o).balance};return this.#e.repeat(()=>r().catch(Tt),e)}async checkFunds(e,r){let o=[];for(let n of e){let s=r();o.push(await this.#e.repeat(()=>this.#s(n,s),s))}this.#f({...o[0],unused:o.flatMap(({unused:n})=>n)}),this.#o(e.flat())}async settle(e,r){let o=e.some(({terms:i})=>i.memo.length>tl),[n,s]=[o?lE:ul,0],a=async()=>{let i=Wo(e).length,l=await this.#s(e,r);this.#f(l);let f=Wo(l.unused).slice(0,n);if(f.length===0){if(Wo(e).length<i)return;throw Ea("pending","the endpoint says that the id is used, but has no receipt yet")}let c=await this.#i(f,l.nextSeq,r),u=await this.#c(f,r).catch(d=>(nr(d,"rate_limited")||(n=Math.max(f.length>>1,fE)),[d]));this.#u(f,u),f.filter((d,g)=>nr(u[g],"too_old")).forEach(ew);for(let[d,g]of f.entries())nr(u[d],"ended")&&(g.outcome=new L("ended",u[d].message));if(Wo(f).length===0)return;if(c&&++s%uE===0)throw He("it has caused too many signatures in vain");let p=u.find(d=>d instanceof Error);if(nr(p,...cE))throw Ea(p.kind,p.message);Tt(p??Ea("pending","the endpoint has sent no receipt"))};for(;Wo(e).length>0;)await this.#e.repeat(a,r);this.#o(e)}#o(e){let r=e.map(({outcome:o})=>o).find(o=>o instanceof L);r&&this.#e.leave(r)}async#s(e,r){let o=Wo(e),n={address:this.address,ids:o.map(({id:l})=>l)},s=await this.#e.call("smt_getRequests",n,r).catch(Tt),a=hs(s,"requests");if(a.length!==o.length)throw He("it has not one state for each id");this.#u(o,a);let i=[];for(let[l,f]of o.entries()){if(f.outcome)continue;let{state:c}=a[l];c==="too_old"&&ew(f),!f.outcome&&(c==="unused"||c==="too_old")&&i.push(f)}return{...this.#a(s,i.length>0),unused:i}}#a(e,r=!0){let o={balance:Ge(e,"balance"),nextSeq:Ge(e,"next_seq")};if(!r||o.nextSeq>=this.#n)return o;throw new L("behind","the endpoint has not applied the account's last payment",!0)}#f({balance:e,unused:r}){let o=r.reduce((i,{terms:l})=>i+l.amount,0n),n=BigInt(r.length)*this.network.fee;if(e>=o+n)return;let s=r.length===1?`the payment needs ${o} and a fee of`:`the ${r.length} payments need ${o} and fees of`,a=`the account has ${e}, ${s} ${n}; repeat with the same id when it has enough, or cancel the id`;for(let i of r)i.outcome=new L("insufficient_funds",a)}async#i(e,r,o){let n=!1;for(let[s,a]of e.entries()){let{id:i,terms:l,attempt:f}=a,c=r+BigInt(s);if(f?.seq===c)continue;o.check();let u=sb(this.network.network,this.#r,c,l,i),p=await ya(this.#t,Rp,u).catch(d=>Promise.reject(ns(d)));a.attempt={seq:c,bytes:p},a.isSigned=n=!0}return n}async#c(e,r){let o=e.map(({attempt:a})=>le(a.bytes)),n=(a,i)=>uu(()=>this.#e.call(a,{...i,wait:"final"},r),r);return o.length===1?[await n("smt_submitTransaction",{payment:o[0]})]:hs(await n("smt_submitTransactions",{payments:o}),"outcomes").map(a=>a?.error?L.from(a.error):a?.result)}#u(e,r){let o;for(let[n,s]of e.entries())try{r[n]?.receipt!==void 0&&this.#l(s,r[n].receipt)}catch(a){o=a}if(o)throw He(`a receipt proves nothing: ${o.message}`)}#l(e,r){let o=Ia(qe(r),this.network,e.attempt?.bytes);X(o.payer===this.address&&o.requestId===e.id,"it is of another request"),e.outcome=o,o.seq>=this.#n&&(this.#n=o.seq+1n)}},Wo=t=>t.filter(({outcome:e})=>!e);function ew(t){rl(t.terms)!=="revoked"&&(t.outcome=new L("too_old","the endpoint has forgotten the time of this id, so the id may have paid. Revoke it, and use a new one only if the archive's export shows no other payment with it between your order and the revocation, across restarts of the network too. If the id is fresh, this device's clock is behind: make ids with `connection.newId`"))}var tw=64,iw={final:[],snapshotted:["snapshotted","credited","proven"],credited:["credited","proven"]},rw=new WeakMap,An=class{#e;#t;#r;#n;constructor(e,r){Ur(this),this.#e=e,this.#t=r,this.#r=_n(Qt(r))}async address(e){return(await this.#s(e)).address}async balance(e){let r=new ve(e);return(await this.#s(r)).balance(r)}async fee(e){return(await this.#s(e)).network.fee}async payable(e){let r=new ve(e),[o,n]=[await this.balance(r),await this.fee(r)];return o>n?o-n:0n}async pay(e,r,o={}){sw(o,"the third argument of `pay` has options, such as `{ memo }`"),o.wait!==void 0&&aw(o.wait);let n=new ve(o),s,a;try{o.id!==void 0&&(s=qo(o.id));let{network:l,address:f}=await this.#s(n),c=this.#a({payee:e,amount:r,memo:o.memo},l.address_prefix);s??=await this.#e.newId(f,n),a={id:s,terms:c,isSigned:!1}}catch(l){throw yn(ns(l),{id:s,isSigned:!1})}let[i]=await this.#i([a],o.wait,()=>n);if(i.error)throw i.error;return i.payment}async payMany(e,r={}){sw(r,"the second argument of `payMany` has options, such as `{ timeout }`");let{network:o}=await this.#s(r),n=this.#f(e,o.address_prefix);return this.#i(n,void 0,()=>new ve(r))}cancel(e,r){return this.#l(e,"cancelled",r)}revoke(e,r){return this.#l(e,"revoked",r)}async reach(e,r,o){if(aw(r),r==="final")return e;let n=new ve(o);if(er(ue(e.payee))){let a=Pu(e,await Cu(this.#e,await this.#e.network(n),e,n));if(a instanceof L)throw a;return a}let s=async()=>{let{id:a,stage:i}=await this.#e.call("smt_submitTransaction",{payment:e.bytes,wait:r},n);if(a!==e.id||!iw[r].includes(i))throw He(`it does not say that the payment is ${r}`)};return await this.#e.repeat(()=>s().catch(Tt),n),{...e,stage:r}}async receipt(e,r){if(!ms(e)||e.length!==64)throw new L("invalid_value","the id of a payment has 64 hex digits");let o=new ve(r),{network:n}=await this.#s(o),s=async()=>{let a=n.verifyReceipt((await this.#e.call("smt_getReceipt",{id:e},o)).receipt);if(a.id!==e.toLowerCase())throw He("the receipt is of another payment");return a.receipt};return this.#e.repeat(()=>s().catch(a=>nr(a,"bad_receipt")?Tt(a):Promise.reject(a)),o)}async*history(e){yield*this.#e.history(await this.address(e),e)}incoming(e){return ku(this.#e,()=>this.address(new ve(e,1/0)),e)}async faucet(e,r){e!==void 0&&pe.u64.write(e,"");let o=new ve(r);await this.#e.call("smt_faucet",{address:await this.address(o),amount:e?.toString()},o)}buyGas(e,r,o){return this.#o(e,r," gas",o)}buyStorage(e,r,o){return this.#o(e,r,"",o)}async#o(e,r,o,n={}){let s=new ve(n),{address_prefix:a}=await this.#e.network(s),i=ue(e,a),l=n.near===void 0?void 0:ue(n.near,a),f=await Jp(this.#e,s,er(i)?i:l),c=at(i,a).slice(a.length+1)+o,{timeout:u,signal:p}=s;return this.pay(f,r,{memo:c,id:n.id,timeout:u,signal:p})}async#s(e){let r=await this.#e.network(e);return this.#n??=new Ou(this.#e,r,this.#t)}#a({payee:e,amount:r,memo:o=""},n){try{let s=ue(e,n);if(we(s,this.#r))throw new L("invalid_terms","payer and payee are one account");if(pe.u64.write(r,n),r===0n)throw new L("invalid_terms","the amount is 0");if(typeof o!="string"&&!Jt(o))throw new L("invalid_value","a memo is a text or a Uint8Array");let a=typeof o=="string"?We(o):Uint8Array.from(o),i=ob(s,a);if(a.length<=i)return{payee:s,amount:r,memo:a};throw new L("invalid_terms",`a memo has at most ${i} bytes, not ${a.length}`)}catch(s){throw s.copy({final:!0})}}#f(e,r){if(!Array.isArray(e))throw new L("invalid_value","`payMany` takes an array of payouts");let o=new Set;return Array.from(e,(n,s)=>{try{let a=qo(n?.id);if(o.has(a))throw new L("invalid_value","an earlier payout has the same id");return o.add(a),{id:a,terms:this.#a(n,r),isSigned:!1}}catch(a){let{kind:i,message:l,final:f}=a,c={index:String(s)};throw new L(i,`payout ${s}: ${l}`,!1,c).copy({final:f})}})}async#i(e,r,o){let n=await this.#s(),s=Array.from({length:Math.ceil(e.length/ul)},(l,f)=>e.slice(f*ul,(f+1)*ul)),a=[],i=l=>ow(e,l);s.length>1&&await n.checkFunds(s,o).catch(i);for(let l of s){let f=o();Wo(l).length>0&&await this.#c(n,f,()=>n.settle(l,f)).catch(i);let c=u=>this.#u(u,r,f).then(p=>({payment:p}),p=>({error:yn(p,u)}));for(let u=0;u<l.length;u+=tw)a.push(...await Promise.all(l.slice(u,u+tw).map(c)))}return a}async#c({address:e},r,o){let n=rw.get(this.#e)??new Map;rw.set(this.#e,n);let s=n.get(e)??Promise.resolve(),a=this.#e.until(s,r).then(o),i=Promise.allSettled([s,a]).then(()=>{n.get(e)===i&&n.delete(e)});return n.set(e,i),a}async#u(e,r,o){let n=nw(e);Ra(n,e.terms);let s=er(e.terms.payee),a=r??(s?"credited":"final");return this.reach(n,a,o).catch(i=>{let l={id:n.id};if(i.final)throw i;if(s)throw Mo("repeat with the same id to get the object's reply",i,l);let f=`the payment is final, but waiting until it is ${a} has failed`;throw new L("paid",`${f}: ${i.message}`,!1,l,"final")})}async#l(e,r,o){let n=new ve(o),s=nb(this.#r,r),a={id:qo(e),terms:s,isSigned:!1};if(await this.#s(n).then(l=>l.settle([a],n)).catch(l=>ow([a],l)),a.outcome instanceof L)throw yn(a.outcome,a);let i=nw(a);return{...i,state:rl(i)}}};function ow(t,e){let r=ns(e),o="the payment may still happen, so repeat with the same id, or cancel the id";for(let n of Wo(t))n.outcome=n.isSigned||r.is("timeout")?Mo(o,r):r}function nw({id:t,outcome:e,isSigned:r}){if(e instanceof L)throw e;let o=le(Fb(Re(e.receipt)).bytes);return{...e,requestId:t,stage:"final",bytes:o,replayed:!r}}function sw(t,e){if(typeof t!="object"||t===null||Jt(t))throw new L("invalid_value",e)}function aw(t){if(!Object.hasOwn(iw,t))throw new L("invalid_value",'the stage to wait for is "final", "snapshotted" or "credited"')}var Bu=new Map,Da=class{#e;constructor(e,r){this.#e=`smt open id ${le(Ip(r,We(e)))}`}get id(){return this.#t()?.split(" ")[0]}begin(e){let r=this.id;return this.#r(r?`${r} repeated`:e),r??e}close(e){this.id===e&&this.#r(void 0)}abandon(e){this.#t()===e&&this.#r(void 0)}#t(){try{return localStorage.getItem(this.#e)??Bu.get(this.#e)}catch{return Bu.get(this.#e)}}#r(e){Bu.delete(this.#e);try{e?localStorage.setItem(this.#e,e):localStorage.removeItem(this.#e)}catch{Bu.set(this.#e,e)}}};var dE=250,Ru=class{#e;#t;#r;constructor(e,r){if(Ur(this),!/^https?:\/\//.test(r)||!URL.canParse(r))throw new L("invalid_value","a wallet's URL begins with https://");this.#e=e,this.#t=new URL("#site",r)}connect(e){return this.#o(e,async(r,o)=>{let{publicKey:n}=await o({connect:r.hash});return ba(qe(n,32),r.address_prefix)})}addAsset(e,r){return this.#o(r,async({hash:o},n)=>{await n({request:Hr({network:o,asset:e})})})}async pay(e,r,o={}){if(typeof r!="bigint"||r<=0n)throw new L("invalid_value","the amount is a bigint above 0");let{memo:n,asset:s,id:a}=o;return this.propose({payee:e,amount:r,memo:n,asset:s,id:a},o)}propose(e,r){return this.#n(e,r,async(o,n,{receipt:s})=>{let a=o.verifyReceipt(s);if(X(a.requestId===$o(n),"the receipt is of another request"),Ra(a,kn(n)),!er(ue(a.payee)))return a;let i=await Cu(this.#e,o,a,new ve),l=Pu(a,i);if(l instanceof L)throw l;return l})}call(e,r={}){let{object:o,method:n,payer:s,id:a}=e,i={payee:o,method:n,arguments:e.arguments,ownGas:s==="caller",id:a};return this.#n(i,r,async(l,f,c)=>{let u=qe(c.publicKey,32),p=pb(l,{...e,id:$o(f)},u,c);return this.#e.calls().recordOrdinal(o,p.ordinal),p})}#n(e,r,o){return this.#o(r,async(n,s)=>{let a={...e,network:n.hash};Hr(a);let i=new Da(this.#t.origin,kn(a)),l=a.id??=i.begin(await this.#e.newId(a.payee));try{let f=await s({request:Hr(a)}),c=await o(n,a,f).catch(pE);return i.close(l),c}catch(f){let c=f;throw(c.final||c.is("abandoned"))&&i.close(l),c.details.signed===!1&&i.abandon(l),yn(c,{id:l,isSigned:c.details.signed!==!1})}})}async#o(e,r){let o=new ve(e,1/0);if(this.#r?.closed===!1)throw this.#r.focus(),new L("wallet_busy","the wallet's window is still open for another request");let n=globalThis.open?.(this.#t,"_blank","popup,width=420,height=760");if(!n)throw new L("window_blocked","the wallet's window opens only right after a click");let s=new em(this.#r=n,this.#t.origin);try{let a=await this.#e.network(e);return await r(a,i=>s.send(i,o))}finally{s.end(),this.#r===n&&(this.#r=void 0)}}};function pE(t){if(t instanceof L&&t.final)throw t;let e=t instanceof L?t:new L("bad_reply",String(t));throw Mo("the wallet's reply is not verified, so repeat the request",e)}var em=class{#e;#t;#r=new AbortController;#n=!1;#o=!1;#s;constructor(e,r){[this.#e,this.#t]=[e,r];let o=({source:n,origin:s,data:a})=>{n!==e||s!==this.#t||(a==="ready"?this.#n=!0:this.#s??=Object(a))};addEventListener("message",o,{signal:this.#r.signal})}async send(e,r){await this.#a(()=>this.#n,r).catch(s=>{throw(s.is("closed")?new L("declined",s.message):s).copy({details:{signed:!1}})}),this.#e.postMessage(e,this.#t),this.#o=!0,await this.#a(()=>this.#s,r).catch(s=>{throw Mo("the user may have approved the request, so repeat it",s)});let{error:o}=this.#s;if(!o)return this.#s;let n={signed:o.signed!==!1};throw new L(String(o.kind),String(o.message),!1,n)}end(){this.#r.abort(),this.#o||this.#e.close()}async#a(e,r){for(let o=!1;!e();await r.sleep(dE)){if(o)throw new L("closed","the wallet's window was closed");o=this.#e.closed}}};var mE=2,uw=Symbol(),lw=new WeakMap,Vo=class t{#e;#t;#r;#n;constructor(e,r,o,{ownGas:n}={}){Ur(this),ue(r),this.#e=e,this.#t=r.toLowerCase();let[s,a]=o instanceof Ru?[o]:[void 0,o];this.#n=s,this.#r={signer:a};let i=n?"caller":void 0,l=()=>`${e.number} ${this.#t} ${a?le(Qt(a)):""}${i??""}`;Object.defineProperty(this,uw,{value:()=>({connection:e,address:this.#t,signer:a,payer:i,key:l})})}get objectAddress(){return this.#t}change(e,r,o,n,s){let i=(async()=>{let l=s?.ownGas?"caller":Mu(this).payer,f={...this.#l(e,r,o),payer:l,id:s?.id},c=bn(s),{answer:u,ordinal:p}=await(this.#n?.call(f,s)??this.#e.calls().make(fw(Mu(this)),f,s));return lw.set(i,{object:this.#t,ordinal:p}),s?.waitForMessages&&await this.#s({ordinal:`${p}`},c),this.#d(n,u)})();return i}changePaying(e,r,o,n,s={}){let{pay:a=0n,id:i,timeout:l,signal:f}=s;return a===0n?this.change(e,r,o,n,s):(async()=>{if(typeof a!="bigint")throw new L("invalid_value","`pay` is a bigint");let u=this.#l(e,r,o).arguments;if(u.length>wn)throw new L("invalid_value",`the arguments have ${u.length} bytes; a call with money has at most ${wn}`);let[p,d,g]=[this.#t,cu(e,u),bn(s)],w=()=>new An(this.#e,fw(Mu(this))),y=await(this.#n?this.#n.propose({payee:p,amount:a,method:e,arguments:u,id:i},s):w().pay(p,a,{memo:d,id:i,timeout:l,signal:f}));return s.waitForMessages&&await this.#s({id:y.id},g),this.#d(n,y.answer,{id:y.id})})()}async simulate(e,...r){let o=()=>{throw new L("invalid_value","`simulate` takes the name of a mutator of the generated client")},{simulateChange:n}=this,s=new Proxy({},{get:(i,l)=>l==="change"||l==="changePaying"?n:o()}),a=e in t.prototype?void 0:Object.getPrototypeOf(this)[e];return typeof a=="function"?a.apply(s,r):o()}async simulateChange(e,r,o,n,s={}){if(s.pay)throw new L("invalid_value","a call with money cannot be simulated");let a={object:this.#t,method:e,arguments:le(this.#l(e,r,o).arguments)},i=await this.#e.repeat(async()=>{let l=await this.#e.call("smt_simulate",a,{...this.#r,needsLogin:!0});return{...Tu(l),...Ab(l)}},s);return"error"in i?i:{...i,answer:this.#d(n,i.answer)}}ask(e,r,o,n,s){let a=()=>({method:e,arguments:le(this.#l(e,r,o).arguments)}),i=async(f=!1,c=s)=>this.#d(n,await this.#a(a(),f,c)),{key:l}=Mu(this);return{...Eu(()=>this.#i(a(),n),{newestOnly:!0}),then:(f,c)=>i().then(f,c),catch:f=>i().catch(f),finally:f=>i().finally(f),confirmed:f=>i(!0,f),get key(){try{return`${l()} ${e} ${a().arguments}`}catch(f){return String(f)}},versions:(f,c,u)=>{try{return this.#i(a(),n)(f,c,u)}catch(p){let d=setTimeout(()=>c(p));return()=>clearTimeout(d)}},boundsOf:f=>this.#o(f,()=>i(!0)),[Symbol.toStringTag]:"Answer"}}async proofOf(e,r){let o={object:this.#t,key:le(typeof e=="string"?We(e):e)};return this.#e.repeat(async()=>{let n=await this.#e.call("smt_getObjectProof",o,this.#r);for(let s of["epoch","header","proof"])dt(n,s);return n},r)}operations(e){return Eu(()=>this.#c(e))}events(e,r,o){return Eu(()=>{let n=this.#c(o);return(s,a)=>n(({events:l,ordinal:f,caller:c})=>{for(let{bytes:u}of l.filter(p=>p.name===e&&p.object===this.#t))this.#g(r,u,f,p=>s({value:p,ordinal:f,caller:c}),a)},a)})}async#o(e,r){await e;let o=lw.get(e);return o?.object!==this.#t?(await r(),{last:this.#e.calls().newest(this.#t)}):(this.#e.calls().recordOrdinal(o.object,o.ordinal),{first:o.ordinal,last:o.ordinal})}#s(e,r){return Qb(this.#e,{...e,object:this.#t},this.#r,r)}#a(e,r,o){let n=0;return this.#e.repeat(()=>{let s=n===mE;return s&&(n=0),this.#f(e,r||s).catch(a=>{throw nr(a,...gs)&&n++,a})},o)}async#f(e,r){let[o,n]=[this.#e.calls(),this.#t],s=r?o.beginConfirmedRead(n):f=>o.recordOrdinal(n,f),a=r?{read:"confirmed"}:{after:String(o.newest(n))},i=await this.#e.call("smt_readObject",{...e,object:n,...a},this.#r).catch(f=>{throw s(f),f}),l=Dr(i,"answer");return s(Ge(i,"ordinal")),l}#i(e,r){let[o,n]=[this.#e.calls(),this.#t];return(s,a,i)=>{let l,f=0n,c=Oa(()=>this.#f(e,!0).catch(()=>{})),u=()=>(f=o.newest(n),{topic:"answer",address:n,...e,patches:!0}),p=w=>{let[y,S]=[Ge(w,"ordinal"),Tu(w)];if(y<f)throw c(),new L("behind","this replica is behind what the connection has seen",!0);return{ordinal:y,outcome:S}},d=w=>{let{ordinal:y,outcome:S}=p(w);o.recordOrdinal(n,y);let b="error"in S?`${S.error.kind}: ${S.error.message}`:S.answer;(typeof b=="object"&&typeof l=="object"?we(b,l):b===l)||(l=b,"error"in S?a(S.error):this.#g(r,S.answer,y,A=>s(A,y),a))},g=w=>{l=void 0,a(w)};return this.#e.follow({request:u,event:d,failed:g,login:this.#r,check:p,confirmed:i})}}#c(e){e!==void 0&&pe.u64.write(e,"");let r=e;return(o,n)=>{let s=c=>{let u=Jb(c);u.ordinal<r||(r=u.ordinal+1n,this.#e.calls().recordOrdinal(this.#t,u.ordinal),o(u))},a=()=>({topic:"object",address:this.#t,from:String(r)}),i=()=>this.#e.subscribe(a,s,n,this.#r);if(r!==void 0)return i();let l=new AbortController,f=c=>{r=c,l.signal.aborted||(l.signal.onabort=i())};return this.#u({signal:l.signal,timeout:1/0}).then(f,c=>l.signal.aborted||n(c)),()=>l.abort()}}#u(e){let r={object:this.#t,from:String(2n**64n-1n),limit:1};return this.#e.repeat(async()=>Ge(await this.#e.call("smt_getOperations",r,this.#r),"next"),e)}#l(e,r,o){return pe.u32.write(e,""),gu(this.#t,e,r.write(o,un(this.#t)))}#d(e,r,o={}){try{return e.read(Do(r),un(this.#t))}catch(n){let s=`the value is of another type; is this client that of the program? ${n.message}`;throw new L("unexpected_answer",s,!1,o)}}#g(e,r,o,n,s){let a;try{a=this.#d(e,r,{ordinal:String(o)})}catch(i){return s(i)}n(a)}},Mu=t=>Reflect.get(t,uw)();function fw({signer:t}){if(!t)throw new L("no_key","changing an object needs a key or another signer");return t}var kr=t=>String(t).replace(/\B(?=(\d{3}){1,26}$)/g,"\xA0");var cw=t=>t<10?String(Number(t.toFixed(1))):kr(Math.round(t));function Lu(t){let e=[[1e12,"TB"],[1e9,"GB"],[1e6,"MB"],[1e3,"kB"]],[r,o]=e.find(([n])=>Number(t)>=n)??[1,"B"];return`${cw(Number(t)/r)}\xA0${o}`}var Uu=t=>Ke(new TextDecoder().decode(Re(t)));function jr(t){try{return ue(t).every((e,r,o)=>e+o[r^16]===255)}catch{return!1}}var Iu=t=>/^(?:0x)?([0-9a-f]{64})$/.exec(t.trim().toLowerCase())?.[1];var Tn=({of:t})=>Kr(()=>h("svg",{class:"icon",viewBox:"0 0 24 24","aria-hidden":"true",children:t.map(([e,r])=>Ph(e,r))}),[t]);async function hE(t){if(navigator.clipboard)return navigator.clipboard.writeText(t);let e=o=>{o.clipboardData?.setData("text/plain",t),o.preventDefault()};document.addEventListener("copy",e);let r=document.execCommand("copy");if(document.removeEventListener("copy",e),!r)throw new Error("the browser refuses to copy")}function cl({text:t,what:e=""}){let[r,o]=Le();wt(()=>{let a=r&&setTimeout(()=>o(void 0),1500);return()=>clearTimeout(a)},[r]);let n=()=>hE(t).then(()=>o({icon:Td,label:"Copied"}),()=>o({icon:Bd,label:"The browser refuses to copy"})),s=r?.label??`Copy ${e}`.trim();return h("button",{type:"button",class:"copy",title:s,"aria-label":s,onClick:n,children:h(Tn,{of:r?.icon??Ed})})}var _s=({label:t,hint:e,error:r,children:o})=>h("label",{class:"field",children:[h("span",{children:[t," ",e&&h("small",{children:e})]}),o,r&&h("small",{class:"trouble",role:"alert",children:r})]});function dl(){let[t,e]=Le({busy:!1});return{...t,run:async o=>{e({busy:!0});try{await o(),e({busy:!1})}catch(n){e({busy:!1,error:Ke(n instanceof Error?n.message:String(n))})}}}}function Vt({title:t,kind:e,subtitle:r,actions:o,children:n}){let s=Oo(null);return wt(()=>{let a=`${s.current?.textContent} \xB7 smt-node`;document.title!==a&&(document.title=a)},[t]),h("main",{children:[h("div",{class:"page-head",children:[h("div",{children:[e&&h("div",{class:"kind",children:e}),h("h1",{ref:s,children:t}),r&&h("div",{class:"subtitle",children:r})]}),o&&h("div",{class:"row",children:o})]}),n]})}var lt=({title:t,note:e,actions:r,flush:o,id:n,children:s})=>h("section",{class:"card",id:n,children:[t&&h("div",{class:"card-head",children:[h("h2",{children:t}),r&&h("div",{class:"row",children:r}),e&&h("p",{children:e})]}),h("div",{class:o?"card-body flush":"card-body",children:s})]});var En=({of:t})=>h("dl",{class:"facts",children:t.filter(([,e])=>e!==void 0&&e!==!1).map(([e,r])=>h("div",{children:[h("dt",{children:e}),h("dd",{children:r})]},e))});var dw=2n**64n-1n;function Cn(t,e){if(!e)return kr(t);let r=String(t).padStart(e.decimals+1,"0"),o=r.length-e.decimals,n=r.slice(o).replace(/0+$/,"");return`${kr(r.slice(0,o))}${n&&`.${n}`}\xA0${e.name}`}function Na(t,e){let r=e?.decimals??0,[,o,n=""]=/^(\d{1,20})(?:\.(\d+))?$/.exec(t.trim())??[],s=o&&n.length<=r?BigInt(o+n.padEnd(r,"0")):0n;if(s>dw)throw new RangeError(`the amount can be at most ${Cn(dw,e)}`);if(s>0n)return s;throw new RangeError(r===0?"the amount must be a whole number above 0":`the amount must be a number above 0, such as 2.5, with at most ${r} digits after the point`)}function pl({back:t,next:e,names:r=["Newer","Older"],children:o}){return!t&&!e&&!o?null:h("div",{class:"pager",children:[h("span",{class:"quiet",children:o}),(t||e)&&[t,e].map((n,s)=>h("button",{type:"button",class:"small",disabled:!n,onClick:n,children:r[s]}))]})}function ml(t){let[e,r]=Le({query:t,cursors:[]}),o=e.query===t?e.cursors:[];return e.query!==t&&r({query:t,cursors:o}),{cursor:o.at(-1),page:o.length,back:o.length>0?()=>r({query:t,cursors:o.slice(0,-1)}):void 0,towards:n=>n===void 0?void 0:()=>r({query:t,cursors:[...o,n]})}}var Go=({tone:t="neutral",title:e,children:r})=>h("span",{class:`badge ${t}`,title:e,children:r}),ks=()=>h("span",{class:"mark reported",title:"The node reports this. This browser has not verified it.",children:[h(Tn,{of:Pd}),"reported"]}),xE={neutral:mf,info:mf,warn:ki,bad:wi},Pe=({tone:t="neutral",children:e})=>h("div",{class:`notice ${t}`,role:t==="bad"?"alert":"status",children:[h(Tn,{of:xE[t]}),h("div",{children:e})]}),hl=({icon:t=Cd,children:e})=>h("div",{class:"empty",children:[h(Tn,{of:t}),h("div",{children:e})]}),Fu=({what:t="Loading"})=>h("div",{class:"loading","aria-busy":"true",children:[h("span",{class:"unseen",children:[t," \u2026"]}),h("i",{}),h("i",{}),h("i",{})]}),yE=new Map([["not_yet","There is nothing yet. This page keeps looking."],["behind","This node has fallen behind its shard. This page retries, and another node may know more."],["disconnected","The node does not answer. This page retries."],["no_answer","The node does not answer. This page retries."],["shard_unavailable","The shard does not answer. This page retries."]]);function sr({of:t,what:e}){return t?h(Pe,{tone:t.kind==="not_yet"?"neutral":"warn",children:[e,": ",yE.get(t.kind)??Ke(t.message)]}):h(Fu,{what:e})}function bE(){let t=Oo(null);return Vh(()=>{let e=t.current,[r,o]=[0,0],n=()=>{e.clientWidth!==r&&e.removeAttribute("data-stacked"),r=e.clientWidth,e.firstElementChild.clientWidth>r+1&&e.setAttribute("data-stacked","")},s=new ResizeObserver(()=>o=requestAnimationFrame(n));return s.observe(e),s.observe(e.firstElementChild),n(),()=>{s.disconnect(),cancelAnimationFrame(o)}},[]),t}function wE({label:t,columns:e,rows:r,keyOf:o}){return h("div",{class:"table",ref:bE(),children:h("table",{"aria-label":t,children:[h("thead",{children:h("tr",{children:e.map(({name:n,align:s})=>h("th",{scope:"col",class:s,children:n}))})}),h("tbody",{children:r.map((n,s)=>h("tr",{children:e.map(({name:a,cell:i,align:l,wide:f})=>h("td",{"data-name":a,class:f?"wide":l,children:i(n)}))},o?.(n)??s))})]})})}function Du(t){return t.rows.length>0?h(wE,{...t},t.label):h(hl,{children:t.empty??"Nothing is here yet."})}var tm=3e4,rm=new Set;function _E(t=3e4){tm=Math.max(tm,performance.now()+t),[...rm].forEach(e=>e())}for(let t of["pointermove","pointerdown","keydown","input","wheel","hashchange","focus"])addEventListener(t,()=>_E(),{passive:!0});function Nu(t,e){let r=performance.now(),o=r<tm?t:Math.max(t,1e4),n=()=>{clearTimeout(a),rm.delete(s)},s=()=>{n(),e()},a=setTimeout(s,Math.ceil(r/o+.1)*o-r);return o>t&&rm.add(s),n}var Gt=class{#e=new Set;#t;constructor(e){this.#t=e}get value(){return this.#t}set(e){this.#t=e,this.#e.forEach(r=>r(e))}subscribe(e){return e(this.#t),this.#e.add(e),()=>{this.#e.delete(e)}}};function to(t){let[,e]=Le(t.value);return wt(()=>t.subscribe(e),[t]),t.value}var SE=new Intl.DateTimeFormat("en-GB",{year:"numeric",month:"short",day:"numeric",hour:"2-digit",minute:"2-digit",second:"2-digit",timeZoneName:"short"}),pw=new Gt(0);function mw(){document.hidden||pw.set(Date.now()),Nu(2e3,mw)}mw();function om(){return to(pw),Date.now()}function vE({us:t,text:e}){let r=new Date(Number(t)/1e3),o=Kr(()=>Number.isNaN(r.getTime())?void 0:SE.format(r),[t]);return o?h("time",{dateTime:r.toISOString(),title:e?o:r.toISOString(),children:e??o}):h("span",{class:"quiet",children:"beyond the calendar"})}var Hu=({us:t})=>h(vE,{us:t});var Pn=Xn(void 0),Ha=Xn(!0),gw=()=>Or(Pn)?.currency,qa=({of:t})=>h("data",{value:String(t),children:kr(Ke(String(t)))}),Ut=({of:t,sign:e})=>h("data",{value:String(t),children:[e,Cn(Ke(String(t)),gw())]}),ar=({text:t})=>h("bdi",{class:"foreign",children:Ke(t)});function hw(t){let e=/^smt[a-z]{0,4}1.{3}/.exec(t)?.[0]??t.slice(0,6);return t.length>20?`${e}\u2026${t.slice(-4)}`:t}function yt({of:t,to:e,full:r}){let[o,n]=[Ke(t),Or(Ha)],s=h("code",{title:r?void 0:o,children:r?o:hw(o)});return h("span",{class:r?"id full":"id",children:[e&&n?h("a",{href:`#/${e}/${o}`,children:s}):s,h(cl,{text:o,what:hw(o)})]})}var On=({of:t,full:e})=>Kr(()=>h(yt,{of:t,to:jr(t)?"object":"account",full:e}),[t,e]);var ja=t=>document.querySelector(`meta[name="${t}"]`)?.content||void 0;function $a(t){if(!URL.canParse(t))return;let{protocol:e,username:r,password:o,href:n}=new URL(t);return/^(http|ws)s?:$/.test(e)&&!r&&!o?n.replace(/^ws/,"http"):void 0}var yw=$a(ja("smt-endpoint")??"")??new URL("./",location.href).href,sm=ja("smt-fixed-endpoint")?null:new URLSearchParams(location.search).get("endpoint"),gl=$a(sm??"")??yw,PE=sm!==null&&!$a(sm);function Wa(t){try{return localStorage.getItem(t)??void 0}catch{return}}var bw=new Gt(void 0),pt=new vn(gl,{status:t=>bw.set(t)}),OE=()=>bw.value!==void 0,xl=(t,e={})=>new Promise((r,o)=>{if(pt.call(t,e).then(r,o),OE())return;let n=JSON.stringify({jsonrpc:"2.0",id:0,method:t,params:e});fetch(gl,{method:"POST",body:n}).then(s=>s.json()).then(({result:s})=>s&&r(s),()=>{})});var yl=t=>t instanceof L?t:new L("internal",String(t));function It(t,e,r,o){let[n,s]=Le({});return wt(()=>{let a=()=>{},i,l=!1,f=0,c=async()=>{if(l||document.hidden||f++>0)return;let u=await t(i).then(d=>({reply:d}),d=>({error:yl(d)}));if(l)return;i=gs.includes(u.error?.kind??"")?void 0:u.reply??i,s({reply:i,error:u.error,inputs:e}),l=r===void 0&&!u.error?.retryable,a();let p=i===void 0&&u.error?.retryable&&u.error.kind!=="not_yet";a=Nu(Math.min(r??1e3,p?2e3:1/0),c),f>1&&queueMicrotask(c),f=0};return s({}),document.addEventListener("visibilitychange",c),o?.addEventListener("change",c),c(),()=>{l=!0,a(),document.removeEventListener("visibilitychange",c),o?.removeEventListener("change",c)}},[e,r]),n.inputs===e?n:{}}var Ss=(t,e={},r)=>It(()=>xl(t,e),JSON.stringify([t,e]),r),nm=new Map;function zo(t){return nm.has(t.hash)||nm.set(t.hash,new vn(gl,{network:t})),nm.get(t.hash)}function ww({children:t}){let[e,r]=Gh(o=>console.error(o));return wt(()=>{if(e)return addEventListener("hashchange",r),()=>removeEventListener("hashchange",r)},[e]),e?h(Vt,{title:"This view has failed",actions:h("button",{onClick:r,children:"Try again"}),children:h(Pe,{tone:"bad",children:["The node may have sent a malformed reply."," ",h("code",{children:h(ar,{text:String(e)})})]})}):h(ke,{children:t})}var _w="smt genesis",qu=new Gt(0),kw=()=>Wa(_w),vs=()=>kw()??ja("smt-genesis")?.toLowerCase(),am=()=>qu.value,BE=()=>qu.set(qu.value+1);addEventListener("storage",({key:t})=>(t===_w||t===null)&&BE());var im=()=>to(qu);var RE=new Ma,Sw=new Gt(void 0),Va,ju;async function ME(t){let e=await RE.finish(t,r=>(Sw.set({done:r.offset,total:Number(t.file_bytes)}),pt.call("smt_getGenesis",r)));if(e.file===void 0)throw new L("unverifiable","the node does not send the genesis file");return Fa(e)}async function LE(t){let e=await xl("smt_getGenesis");return e.file!==void 0?Fa(e):(await t?.catch(()=>{}),(!ju||ju.hash!==e.hash)&&(ju=await ME(e).finally(()=>Sw.set(void 0))),ju)}function vw(){if(Va?.pinChanges!==am()){let t=Va={network:LE(Va?.network),pinChanges:am()};t.network.catch(()=>Va===t&&(Va=void 0))}return Va.network}async function lm(){let t=await vw();if((vs()??t.hash)===t.hash)return t;throw new L("wrong_network","the node belongs to another network than the pinned one")}var Aw={abi:1,name:"Table",text:"A table of texts that everybody may change.",state:[],methods:[{id:1,name:"put",kind:"mutator",text:"Sets the value of a key.",arguments:[{name:"key",type:"string"},{name:"value",type:"string"}],returns:"unit"},{id:2,name:"remove",kind:"mutator",text:"Removes a key. Answers whether it had a value.",arguments:[{name:"key",type:"string"}],returns:"bool"},{id:3,name:"add",kind:"mutator",text:"Adds a number to the value of a key, and answers the sum. A missing value counts as 0.",arguments:[{name:"key",type:"string"},{name:"number",type:"i64"}],returns:"i64"},{id:4,name:"get",kind:"getter",text:"The value of a key.",arguments:[{name:"key",type:"string"}],returns:{option:"string"}},{id:5,name:"list",kind:"getter",text:"Keys and values behind a key, in the order of the keys; at most 1,000.",arguments:[{name:"after",type:"string"},{name:"limit",type:"u32"}],returns:{list:{tuple:["string","string"]}}}]};var Tw={abi:1,name:"Registry",text:"Programs that people have published, and the objects that run them.",state:[],methods:[{id:1,name:"upload",kind:"mutator",text:"Uploads a part of a module. The program is named by its hash.",arguments:[{name:"program",type:"bytes"},{name:"number",type:"u32"},{name:"part",type:"bytes"}],returns:"unit"},{id:2,name:"publish",kind:"mutator",text:"Publishes a program whose parts the caller has uploaded.",arguments:[{name:"program",type:"bytes"},{name:"parts",type:"u32"}],returns:"unit"},{id:3,name:"create",kind:"mutator",text:"Creates an object that runs a program. Answers its address. The arguments of its `init` may follow, as the bytes of a CBOR array, and then an address whose family it joins.",arguments:[{name:"program",type:"bytes"}],returns:"address"},{id:4,name:"upgrade",kind:"mutator",text:"Gives an object of the caller another program.",arguments:[{name:"object",type:"address"},{name:"program",type:"bytes"}],returns:"unit"},{id:5,name:"cancel",kind:"mutator",text:"Ends an upgrade and drops all that it has changed.",arguments:[{name:"object",type:"address"}],returns:"unit"},{id:6,name:"seal",kind:"mutator",text:"Gives up the right to upgrade or remove an object and to release its storage, for ever.",arguments:[{name:"object",type:"address"}],returns:"unit"},{id:7,name:"assign",kind:"mutator",text:"Moves free units of storage from the caller's quota to an object's.",arguments:[{name:"object",type:"address"},{name:"units",type:"u32"}],returns:"unit"},{id:8,name:"release",kind:"mutator",text:"Gives up free units of the caller, or of an object of the caller. Answers the amount that is paid for them.",arguments:[{name:"holder",type:"address"},{name:"units",type:"u32"}],returns:"u64"},{id:9,name:"remove",kind:"mutator",text:"Deletes an object of the caller that has no balance, no queue and no pending messages. Its units and its gas go to the caller.",arguments:[{name:"object",type:"address"}],returns:"unit"},{id:10,name:"remove_program",kind:"mutator",text:"Deletes the caller's parts of a program, and the program if the caller has published it. If objects of others run it, it stays at their cost.",arguments:[{name:"program",type:"bytes"}],returns:"unit"},{id:11,name:"fund",kind:"receiver",text:"Buys storage or gas for the address in the memo, and pays the rest back.",arguments:[{name:"payment",type:{record:"Payment",fields:[{name:"amount",type:"u64"},{name:"memo",type:"string"},{name:"returned",type:"bool"}]}}],returns:"unit"},{id:12,name:"hand_over",kind:"mutator",text:"Gives an object of the caller to another key, or to an object of its family.",arguments:[{name:"object",type:"address"},{name:"owner",type:"address"}],returns:"unit"},{id:13,name:"give_gas",kind:"mutator",text:"Moves gas from the caller to a key or an object.",arguments:[{name:"holder",type:"address"},{name:"gas",type:"u64"}],returns:"unit"},{id:14,name:"release_gas",kind:"mutator",text:"Gives up all gas of the caller, or of an object of the caller. Answers the amount that is paid for it.",arguments:[{name:"holder",type:"address"}],returns:"u64"},{id:15,name:"set_rates",kind:"mutator",text:"Sets how much gas a second an object of the caller spends on each member, and on all guests together.",arguments:[{name:"object",type:"address"},{name:"member",type:"u64"},{name:"guests",type:"u64"}],returns:"unit"},{id:16,name:"found",kind:"mutator",text:"Creates a sealed object without an owner. Its address follows from the program, the arguments of its `init`, and the gas a second that it spends on guests.",arguments:[{name:"program",type:"bytes"},{name:"arguments",type:"bytes"},{name:"guests",type:"u64"}],returns:"address"},{id:17,name:"storage",kind:"getter",text:"The bytes that a key or an object may store, and the deposit for the next unit, which is 0 if none is for sale.",arguments:[{name:"holder",type:"address"}],returns:{record:"Storage",fields:[{name:"capacity",type:"u64"},{name:"unit_price",type:"u64"}]}}]};var FE=({hash:t},e)=>`smt hand-overs ${t} ${e}`;function Ew(t,e){let[r,o]=[FE(t,e),t.succession(e)],n=Wa(r)?.split(" ")??[];if(o.follow(n.map(s=>bs(s,_o))),!(o.handOvers.length<=n.length))try{localStorage.setItem(r,o.handOvers.map(({bytes:s})=>le(s)).join(" "))}catch{}}async function Cw(t,e,r){Ew(t,e);let{epoch:o}=bs(r.header,Ho);if(o===0n)throw new L("unverifiable","no committee signs the state at genesis",!0);if(o<t.succession(e).newest.since)throw new L("unverifiable","the committee that signed it has been replaced",!0);let n=await yu(pt,t,e,r);return Ew(t,e),n}async function Pw(t,e){let r=ue(e,t.address_prefix),o=await pt.call("smt_getProof",{address:e}),n=await Cw(t,$e(r,t.level),o),{balance:s,nextSeq:a}=Bb(qe(o.proof),n,r,t.level);return{value:{balance:s,nextSeq:a,epoch:n.epoch,timeUs:n.timeUs},state:n}}async function bl(t,e,r){let o=await pt.call("smt_getObjectProof",{object:at(e,t.address_prefix),key:r}),n=await Cw(t,$e(e,t.level),o);return{value:{value:Rb(qe(o.proof),n,e,Re(r))},state:n}}var Ow=new Map;function Bw(t,e){let r=`${t} ${e}`,o=Ow.get(r)??[];Ow.set(r,o);for(let n=0;o.length<2;n++){let s=Ae("smt 2026-12-22 built-in object",he(Se(1,t),Se(4,e),Se(4,n))).subarray(0,16),a=he(s,s.map(i=>~i));$e(a,t)===e&&o.push(a)}return{table:o[0],registry:o[1]}}var Rw=({level:t,address_prefix:e},r)=>at(Bw(t,$e(ue(r),t)).registry,e);async function DE(t,e){let r=qe((await pt.call("smt_getProgram",{program:t,object:e})).module);X(fl(r)===t,"the node has sent another module");let o=await WebAssembly.compile(Uint8Array.from(r)).catch(()=>{throw new L("unverifiable","this browser cannot read its module")});return new TextDecoder().decode(WebAssembly.Module.customSections(o,"smt.object")[0])}async function fm(t,e,r){let o=ue(e,t.address_prefix),{table:n,registry:s}=Bw(t.level,$e(o,t.level));if(we(o,n))return{value:{description:JSON.stringify(Aw)}};if(we(o,s))return{value:{description:JSON.stringify(Tw)}};if(t.isClosed)throw new L("unverifiable","a closed network proves nothing about its registry");let{value:a,state:i}=await bl(t,s,le(he(We("object\0"),o)));if(!a.value)throw new L("not_yet","the newest signed state does not have this object",!0);let l=new Ve(a.value),[f,c]=[le(l.take(32)),at(l.take(32),t.address_prefix)],u=!l.flag()&&(l.sized(1/0),l.flag()),p=r?.program===f?r.description:await DE(f,e);return{value:{program:f,owner:c,isSealed:u,description:p},state:i}}var HE=6e4,qE=3,jE=2e3;function $u(t,{epochMs:e}){return(t?Math.abs(Date.now()-Number(t.timeUs/1000n)):0)>Math.max(HE,qE*e)}var um=class{constructor(e,r){this.network=r;this.#e=e}network;#e;get value(){return this.#e.value}get doubt(){let{state:e,isOfReplaced:r}=this.#e;return r?"replaced":$u(e,this.network)?"outdated":vs()===this.network.hash?void 0:"unpinned"}},Ga=t=>t?.is("bad_proof","bad_receipt","bad_reply")??!1;function $E(t,e,r){let o=async a=>{let i=await lm();try{return new um(await e(i,a?.value),i)}catch(l){throw l instanceof L?l:new L("bad_proof","it is malformed")}},{reply:n,error:s}=It(o,JSON.stringify([im(),t]),r);return{reply:s&&(Ga(s)||!s.retryable)?void 0:n,error:s}}var cm=()=>It(lm,String(im()));var Mw=t=>$E([t],e=>Pw(e,t),jE);var WE={unpinned:{label:"not pinned",tone:"info",why:"This rests on the genesis that the node has sent."},outdated:{label:"outdated",tone:"warn",why:"By this computer's clock the signed state is not recent, so this may have changed."},replaced:{label:"old keys",tone:"warn",why:"The committee that signed this has been replaced, and its keys may have leaked since."}},VE="The keys of a development network are public, so anybody could forge this.";function GE({doubt:t,network:e}){return om(),t==="unpinned"&&e.kind==="development"?{label:"checked",tone:"info",icon:_i,why:""}:t?{...WE[t],icon:_i}:{label:"verified",tone:"good",icon:Od,why:e.kind==="development"?VE:""}}function Lw({of:t,show:e}){let{label:r,tone:o,icon:n,why:s}=GE(t);return h("span",{class:`mark ${o}`,title:`This browser has checked it. ${s}`,"data-claim":e&&"",children:[h(Tn,{of:n}),e?e(t.value):r]})}function Wu({of:t,show:e,otherwise:r}){return t?h("span",{class:"claim","data-claim":"",children:[h("span",{children:e(t.value)})," ",h(Lw,{of:t})]},"verified"):r===void 0?null:h("span",{class:"claim",children:[h("span",{children:r})," ",h(ks,{})]},"reported")}function wl({of:t,what:e}){return t&&Ga(t)?h(Pe,{tone:"bad",children:[e," from this node is FALSE: ",Ke(t.message),"."]}):t?.is("no_proofs")?h("p",{class:"quiet",children:"This network has no recursive proofs, because its genesis names no key for them."}):t?.is("wrong_network","unverifiable")?h(Pe,{tone:t.is("wrong_network")?"bad":"neutral",children:[e," cannot be checked: ",Ke(t.message),"."]}):h(sr,{of:t,what:e})}var dm=Xn(void 0),it=()=>Or(dm);var YE=4n,ZE=7,Uw={balance:"0",next_seq:"0",incoming:[]};function Vu(t){let{reply:e,error:r}=Ss("smt_getAccount",{address:t},1e3),o=r?.is("unknown_account")?Uw:e,{reply:n,error:s}=Mw(t),a=Oo({figures:"",since:0n,overdue:void 0,polls:new Set,isCompared:!1}).current,[i,l]=[!1,!1];if(o&&n){let{balance:f,nextSeq:c,epoch:u}=n.value,p=[o.balance,o.next_seq,f,c].join(),d=a.figures!==""&&a.figures!==p;a.figures!==p&&Object.assign(a,{figures:p,since:u,overdue:void 0}),i=o.balance===String(f)&&o.next_seq===String(c);let g=o===Uw?r:e;!i&&u-a.since>=YE&&(l=(a.overdue??=g)!==g),a.isCompared||=i||d||l||a.polls.add(n).size>=ZE}return{live:o,error:r,signed:a.isCompared?n:void 0,unverified:s,agree:i,isContradicted:l}}function Iw({of:{live:t,signed:e,agree:r,isContradicted:o}}){let n=s=>h("output",{id:"balance",children:h(Ut,{of:s})});return h(Wu,{of:r||o?e:void 0,show:({balance:s})=>n(s),otherwise:t&&n(t.balance)})}var Fw=({of:{live:t,isContradicted:e}})=>t&&e?h(Pe,{tone:"bad",children:["The node reports a balance of ",h(Ut,{of:t.balance})," after ",h(qa,{of:t.next_seq})," ","payments, but the shard keeps signing other figures. This page shows the signed ones."]}):null;var JE=0,QE=4294967040,eC=4294967072,Nw=({id:t,kind:e})=>t!==JE&&t<QE&&(e==="getter"||e==="mutator"),_l=({methods:t},e)=>t.find(r=>r.id===e),Hw=(t,e)=>_l(t,e)?.name??(e===eC?"retry":`method ${e}`),pm=new WeakMap;function za(t){return typeof t=="string"||"bytes"in t?{is:"scalar",type:t}:(pm.has(t)||pm.set(t,tC(t)),pm.get(t))}function tC(t){return"option"in t?{is:"option",of:t.option}:"list"in t?{is:"list",of:t.list}:"array"in t?{is:"list",of:t.array,length:t.len}:"set"in t?{is:"list",of:t.set,distinct:"items"}:"map"in t?{is:"list",of:{tuple:[t.key,t.map]},distinct:"keys"}:"tuple"in t?{is:"struct",fields:t.tuple.map((e,r)=>({name:`${r}`,type:e}))}:"record"in t?{is:"struct",fields:t.fields}:{is:"enum",variants:t.cases.map(e=>typeof e=="string"?{name:e,fields:[]}:e)}}var mm=t=>t.every(({name:e},r)=>e===`${r}`),Gu=t=>({record:"",fields:t});var Dw={unit:"()",string:"String",bytes:"Bytes",address:"Address"};function ro(t){return typeof t=="string"?Dw[t]??t:"bytes"in t?`[u8; ${t.bytes}]`:"option"in t?`Option<${ro(t.option)}>`:"list"in t?`Vec<${ro(t.list)}>`:"array"in t?`[${ro(t.array)}; ${t.len}]`:"set"in t?`BTreeSet<${ro(t.set)}>`:"map"in t?`BTreeMap<${ro(t.key)}, ${ro(t.map)}>`:"tuple"in t?`(${t.tuple.map(ro).join(", ")})`:("record"in t?t.record:t.choice).replace(/\b(unit|string|bytes|address)\b/g,e=>Dw[e])}var rC=2048*2048,As=(t,e,r)=>String.fromCharCode(...t.subarray(e,e+r.length))===r;function zu(t){let e=new DataView(t.buffer,t.byteOffset,t.length);try{let r=oC(t,e)??nC(t,e)??sC(t,e),o=r?r.width*r.height:0;return o>0&&o<=rC?{...r,bytes:t}:void 0}catch{return}}var Ku=({format:t,bytes:e})=>`data:image/${t.toLowerCase()};base64,${Ex.encode(e)}`;function oC(t,e){if(As(t,0,`\x89PNG\r

\0\0\0\rIHDR`))return{format:"PNG",width:e.getUint32(16),height:e.getUint32(20)}}function nC(t,e){if(As(t,0,"\xFF\xD8"))for(let r=2;;r+=2+e.getUint16(r+2)){let o=e.getUint16(r);if(o>=65472&&o<=65474)return{format:"JPEG",width:e.getUint16(r+7),height:e.getUint16(r+5)};if(![65476,65499,65501,65534].includes(o)&&(o<65504||o>65519))return}}function sC(t,e){if(!As(t,0,"RIFF")||!As(t,8,"WEBP"))return;let r=(o,n,s)=>(e.getUint32(o,!0)>>>n)%2**s;return As(t,12,"VP8 ")?{format:"WebP",width:r(26,0,14),height:r(26,16,14)}:As(t,12,"VP8L")?{format:"WebP",width:r(21,0,14)+1,height:r(21,14,14)+1}:As(t,12,"VP8X")?{format:"WebP",width:r(24,0,24)+1,height:r(26,8,24)+1}:void 0}function Ts(t,e,r=Do){try{let o=r(e);return t&&Xu(t,o,{steps:iC+lC*e.length})?{type:t,plain:o}:{plain:$w(o,aC)?o:e}}catch{return{plain:e}}}var aC=40,[iC,lC]=[1e4,8],fC=1e6,$w=(t,e)=>!Array.isArray(t)||e>0&&t.every(r=>$w(r,e-1)),hm=t=>Array.isArray(t)?t:[t];function Xu(t,e,r){if(--r.steps<0)return!1;let o=za(t);switch(o.is){case"scalar":return uC(o.type,e);case"option":return e===null||Xu(o.of,e,r);case"list":return Array.isArray(e)&&e.every(n=>Xu(o.of,n,r));case"struct":return qw(o.fields,e,r);case"enum":{let[n,...s]=hm(e);return typeof n=="number"&&n in o.variants&&qw(o.variants[n].fields,s,r)}}}var qw=(t,e,r)=>Array.isArray(e)&&e.length<=t.length&&t.every(({type:o},n)=>Xu(o,e[n]??null,r));function uC(t,e){if(t==="unit")return e===null;if(t==="address")return e instanceof Uint8Array&&e.length===32;try{return qr(t).read(e,""),!0}catch{return!1}}var Sl=(t,e,r)=>({type:t[r].type,plain:e[r]??null});function Yu(t,e){let r="";for(let{text:o}of So(t,e)){if(r.length>fC)return`${r} \u2026`;r+=o}return r}var kl=t=>({kind:"sign",text:t});function*So({type:t,plain:e},r){let o=t&&za(t);switch(o?.is){case void 0:return yield*Array.isArray(e)?vl("[",e,"]",n=>So({plain:n},r)):[Ww(e)];case"scalar":return yield dC(o.type,e,r);case"option":return yield*So(e===null?{plain:e}:{type:o.of,plain:e},r);case"list":return yield*cC(o,e,r);case"struct":return yield*jw(o.fields,e,r);case"enum":{let[n,...s]=hm(e),{name:a,fields:i}=o.variants[n];yield{kind:"word",text:mm(i)?a:`${a} `},i.length>0&&(yield*jw(i,s,r))}}}function*vl(t,e,r,o){yield kl(t);for(let[n,s]of e.entries())n>0&&(yield kl(", ")),yield*o(s,n);yield kl(r)}function cC({of:t,distinct:e},r,o){if(e!=="keys")return vl("[",r,"]",s=>So({type:t,plain:s},o));let{fields:n}=za(t);return vl("{",r,"}",function*(s){yield*So(Sl(n,s,0),o),yield kl(": "),yield*So(Sl(n,s,1),o)})}function jw(t,e,r){return mm(t)?vl("(",t,")",(o,n)=>So(Sl(t,e,n),r)):vl("{ ",t," }",function*({name:o},n){yield{kind:"name",text:`${o}: `},yield*So(Sl(t,e,n),r)})}function dC(t,e,r){if(t==="unit")return kl("()");let o=qr(t).read(e,r);return t==="address"?{kind:"address",text:o}:Ww(t==="f32"?pC(o):o)}function pC(t){let e=[6,7,8,9].map(r=>Number(t.toPrecision(r)));return Number.isInteger(t)?t:e.find(r=>Math.fround(r)===t)??t}function Ww(t){return t instanceof Uint8Array?{kind:"bytes",text:`0x${le(t)}`,picture:zu(t)}:typeof t=="string"?{kind:"text",text:JSON.stringify(t)}:t===null||typeof t=="boolean"?{kind:"word",text:String(t??"None")}:{kind:"number",text:String(t)}}var WF=Gu([{name:"len",type:"u32"},{name:"highest_auto_key",type:"u64"}]),Vw=({name:t})=>le(We(`${t}\0`)),Gw=({kind:t})=>t==="plain"||t==="value";var[hC,gC,xC,yC,bC]=[1,2,2,5,6],[Ka,Kw]=[3,4],zw=["1 getter metadata() Metadata","3 mutator transfer(Address,u64) ()","4 mutator transfer_and_call(Address,u64,String,Option<u64>) ()"],wC={token:[...zw,"2 getter balance(Address) u64","5 getter supply() u64"],inscriptions:[...zw,"2 getter holder(u64) Address","5 getter content(u64) Bytes","6 getter held_by(Address,PageRange) Page<u64>"]},_C=({id:t,kind:e,name:r,arguments:o,returns:n})=>`${t} ${e} ${r}(${o.map(({type:s})=>ro(s))}) ${ro(n)}`;function gm(t,e){return pt.repeat(async()=>{let r=await pt.call("smt_getObject",{object:e});if(t.isClosed&&r.program)return{description:JSON.parse(r.description),doubt:"closed"};let{value:o,state:n}=await fm(t,e);if(o.program!==r.program)throw new L("not_yet","the signed state has another program than the node",!0);return{description:JSON.parse(o.description),isSealed:o.isSealed??!0,...$u(n,t)&&{doubt:"outdated"}}})}async function kC(t,e,{state:r}){let o=r.find(({name:l})=>l==="metadata");if(t.isClosed||!o||!Gw(o)||ro(o.type)!=="Metadata")return;let{value:n,state:s}=await pt.repeat(()=>bl(t,ue(e,t.address_prefix),Vw(o)));if(!n.value||$u(s,t))return;let{type:a,plain:i}=Ts(o.type,n.value);return a&&i[2]}async function xm(t,e,r){let o=l=>r.methods.map(_C).includes(l),n=["token","inscriptions"].find(l=>wC[l].every(o));if(!n)return;let s=pe.record({name:pe.string,symbol:pe.string,decimals:pe.u8}),a=await new Vo(pt,e).ask(hC,pe.tuple(),[],s),i=n==="token"&&a.decimals===await kC(t,e,r);return{...a,decimals:i?a.decimals:void 0,address:e,kind:n}}async function Al(t,e){let r=await xm(t,e,(await gm(t,e)).description);if(r)return r;throw new L("no_asset","the object is neither a token nor a collection of inscriptions")}var Ju=({symbol:t,decimals:e},r)=>e===void 0?`${kr(r)} of the token's smallest units`:Cn(r,{decimals:e,name:/^[a-z]{1,12}$/i.test(t)?`${t} tokens`:"tokens"}),ym=({address:t},e)=>new Vo(pt,t).ask(gC,pe.tuple(pe.address),[e],pe.u64);async function Xw(t,e,r){return t.kind==="token"?await ym(t,e)>=r:await new Vo(pt,t.address).ask(xC,pe.tuple(pe.u64),[r],pe.address)===e}function Yw(t,e,r){let o=pe.option(pe.bytes);return new Vo(pt,t.address).ask(bC,pe.tuple(pe.address,pe.record({after:o,until:o,limit:pe.u32})),[e,r],pe.record({items:pe.list(pe.u64),next:o}))}var Zw=({address:t},e)=>new Vo(pt,t).ask(yC,pe.tuple(pe.u64),[e],pe.bytes),bm="smt assets",Zu=()=>Wa(bm)?.split(" ").filter(Boolean)??[],Bn=new Gt(Zu());addEventListener("storage",({key:t})=>t===bm&&Bn.set(Zu()));function Xa(t,e){let r=Zu().filter(o=>o!==t);localStorage.setItem(bm,[...r,...e?[t]:[]].join(" ")),Bn.set(Zu())}var SC=1e3;function wm(){let[t,e]=Le(!1);return wt(()=>{let r,o=()=>{clearTimeout(r),e(!1),!document.hidden&&document.hasFocus()&&(r=setTimeout(e,SC,!0))},n=new AbortController;for(let s of["focus","blur","visibilitychange"])addEventListener(s,o,{signal:n.signal});return o(),()=>(n.abort(),clearTimeout(r))},[]),t}function Sr({submit:t,children:e}){let{busy:r,error:o,run:n}=dl();return h("form",{onSubmit:a=>{a.preventDefault();let i=Object.fromEntries(new FormData(a.currentTarget));n(()=>t(i,a.submitter?.id))},children:h("fieldset",{class:"stack",disabled:r,children:[e,r&&h(Pe,{children:"One moment \u2026"}),o&&h(Pe,{tone:"bad",children:o})]})})}var ir=({label:t,...e})=>h(_s,{label:t,children:h("input",{autocomplete:"off",autocapitalize:"off",spellcheck:!1,required:!0,...e})}),Qu=()=>h(ir,{label:"Passphrase",name:"passphrase",type:"password",autocomplete:"current-password"}),Ya=({text:t})=>h("code",{class:"quoted",children:h(ar,{text:t})}),Es=({of:t})=>h("div",{children:[h(Ya,{text:JSON.stringify(t.name.slice(0,80))}),h(yt,{of:t.address,full:!0})]});function ec(){let{network:t,address:e}=it(),r=Ss("smt_nodeInfo").reply,o=$a(r?.faucet_url??""),[n,s]=Le(!1);return t.kind==="value"||!(r?.faucet||o)?null:h(Sr,{submit:async()=>{let i=r.faucet?void 0:new vn(o,{network:t});await(i??zo(t)).call("smt_faucet",{address:e}).finally(()=>i?.close()),s(!0)},children:[h("button",{children:"Get money from the faucet"}),n&&h("small",{class:"quiet",children:"The faucet has paid. It arrives in a few seconds."})]})}var Jw=2000000n,Tl=64000000n,Qw=2n*Tl;var tc=(t,e)=>(t*e+Jw-1n)/Jw;function e1(t,e){if(t==="gas"||t==="storage")return{goods:t};let[,r,o]=/^(\w{58})(?: (gas|\d+))?$/.exec(t)??[];for(let n of r?Object.values(Ni):[])try{return{goods:o==="gas"?"gas":"storage",holder:at(ue(`${n}1${r}`),e)}}catch{continue}}var vC=2e5,t1=async(t,e)=>jo(await zo(t).newId(e));async function r1(t,e){Up({...e,id:void 0},t,0),e.id&&Up(e,t,await t1(t,e.payee));let r=e.method===void 0?void 0:await AC(t,e),o=e.asset?await Al(t,e.asset):r?.asset;return{request:e,call:r,asset:o}}async function AC(t,e){let[r,o]=[e.payee,t.address_prefix],n=await gm(t,r),s=_l(n.description,e.method);if(s?.kind!=="mutator"||!Nw(s))throw xs("the object has no such mutator");if(e.amount&&!s.payable)throw xs("the method takes no money");let a=Ts(Gu(s.arguments),nl(e));if(!a.type)throw xs("the arguments do not fit the method");let i=`${s.name} ${Yu(a,o)}`;if(i.length>vC)throw xs("the arguments are too long to show");let l=await xm(t,r,n.description),[f,c]=a.plain,u=l&&[Ka,Kw].includes(s.id)?{to:pe.address.read(f,o),count:pe.u64.read(c,o)}:void 0,p=!!(t.prices&&!e.amount&&(e.ownGas||s.caller_pays));return{...n,text:i,asset:l,gift:u,usesOwnGas:p}}async function o1(t,{request:e,call:r},o){if(!r?.usesOwnGas)return 0n;let n=nu($e(ue(e.payee),t.level),t.level),s=await zo(t).insist("smt_getResources",{address:o,shard:n});return wu(s).balance<Tl?tc(Qw,t.fee):0n}function n1(t){let e={...t.plan.request,id:t.id};return e.amount?TC(t,e):EC(t,e)}async function TC({network:t,key:e,isUnwanted:r,proven:o},n){let s=new An(zo(t),e),[a,i]=[$o(n),kn(n)],l=r?await s.cancel(a):await s.pay(n.payee,i.amount,{id:a,memo:i.memo,wait:"final"}).catch(f=>f.is("cancelled")?s.cancel(a):Promise.reject(f));return o({receipt:l.receipt}),Ra(l,i),s.reach(l,er(i.payee)?"credited":"final")}async function EC({network:t,plan:e,key:r,gasMoney:o,proven:n},s){let[a,i,l]=[zo(t),$o(s),s.payee];if(o>0n&&await t1(t,l)<xu(i).expiresMs){let u={id:i,near:l};await new An(a,r).buyGas(r.address(t.address_prefix),o,u)}let f={object:l,method:s.method,arguments:nl(s),fuel:Np,payer:e.call.usesOwnGas?"caller":void 0,id:i},c=le(r.publicKey);await a.calls().make(r,f,{},u=>n({...u,publicKey:c}))}var CC={closed:"This network is closed, so the wallet has only the node's word for what this call means.",outdated:"By this device's clock, the proof of what this call means is old. The object may have another program by now."};function PC({call:{asset:t,gift:e}}){return t.kind==="inscriptions"?h("b",{children:["inscription ",String(e.count)]}):h(ke,{children:[h("b",{children:Ju(t,e.count)}),!!t.decimals&&h("small",{class:"quiet",children:[" (",kr(e.count)," units)"]})]})}function OC({usesOwnGas:t,gasMoney:e}){let{fee:r}=it().network;return t?h(ke,{children:["You pay it: at most ",h(Ut,{of:tc(Tl,r)}),", and usually far less.",e>0n&&h("div",{children:["The wallet first buys you gas for ",h(Ut,{of:e})," and a fee of ",h(Ut,{of:r}),". What is left pays for later calls."]})]}):h(ke,{children:"The object pays it."})}function BC({request:t,call:e}){if(!e)return null;let{doubt:r,asset:o,gift:n,isSealed:s}=e;return h(ke,{children:[r&&h(Pe,{tone:"warn",children:CC[r]}),o&&!Bn.value.includes(o.address)&&h(Pe,{tone:"warn",children:"This asset is not in your list. Anybody can copy a name, so check its address."}),n&&t.method===Ka&&jr(n.to)&&h(Pe,{tone:"warn",children:"The receiver is an object. It is not told, so this may be lost."}),h("small",{class:"quiet",children:["The object's program decides what a call does, and can give away whatever it keeps for you.",!s&&" Its owner can replace that program."]})]})}function s1({plan:t,gasMoney:e}){let{network:r}=it(),{request:o,call:n}=t,{payee:s,amount:a=0n,memo:i}=o,l=a>0n;return h(ke,{children:[h(En,{of:[["You pay",l&&h("b",{class:"figure",children:h(Ut,{of:a})})],["You give",n?.gift&&h("span",{class:"figure",children:h(PC,{call:n})})],["Receiver",n?.gift&&h(yt,{of:n.gift.to,full:!0})],[n?.gift?"Asset":jr(s)?"To the object":"To",n?.asset?h(Es,{of:n.asset}):h(yt,{of:s,full:!0})],["Call",n&&h(Ya,{text:n.text})],["Memo, from the request",!!i&&h(Ya,{text:JSON.stringify(i)})],["Fee",l&&r.fee>0n&&h(ke,{children:[h(Ut,{of:r.fee}),", so ",h(Ut,{of:a+r.fee})," in all"]})],["Gas",!l&&!!r.prices&&h(OC,{usesOwnGas:n.usesOwnGas,gasMoney:e})]]}),h(BC,{...t})]})}var a1=nn,RC=os(()=>new kf);function i1(t,e,r,o){let n=hf(t,"password");try{let s=hf(e,"salt");try{let a=o??new Uint8Array(r),{iHash:i,oHash:l,outputLen:f}=zi.create(RC,n),c=new Uint8Array(f),u=new Uint8Array(4),p=po(u),d=i._cloneInto().update(s),g=l._cloneInto();i._cloneInto,l._cloneInto;for(let w=1,y=0;y<r;w++,y+=f){let S=a.subarray(y,y+f);p.setInt32(0,w,!1),d._cloneInto(g).update(u).digestInto(c),l._cloneInto(g).update(c).digestInto(c),S.set(c.subarray(0,S.length))}return i.destroy(),l.destroy(),d.destroy(),g.destroy(),Be(c),a}finally{typeof e=="string"&&Be(s)}}finally{typeof t=="string"&&Be(n)}}var MC=1073743872;function _m(t,e,r,o,n){let s=o,a=o+16*n,i=e+(2*n-1)*16,l=t[i],f=t[i+1],c=t[i+2],u=t[i+3],p=t[i+4],d=t[i+5],g=t[i+6],w=t[i+7],y=t[i+8],S=t[i+9],b=t[i+10],A=t[i+11],k=t[i+12],T=t[i+13],E=t[i+14],O=t[i+15];for(let P=0;P<2*n;P++){l^=t[e],f^=t[e+1],c^=t[e+2],u^=t[e+3],p^=t[e+4],d^=t[e+5],g^=t[e+6],w^=t[e+7],y^=t[e+8],S^=t[e+9],b^=t[e+10],A^=t[e+11],k^=t[e+12],T^=t[e+13],E^=t[e+14],O^=t[e+15],e+=16;let W=l,q=f,M=c,$=u,F=p,H=d,z=g,j=w,N=y,Q=S,Z=b,te=A,se=k,re=T,G=E,R=O;for(let Y=0;Y<4;Y++){{let D=W+se|0;F^=D<<7|D>>>25}{let D=F+W|0;N^=D<<9|D>>>23}{let D=N+F|0;se^=D<<13|D>>>19}{let D=se+N|0;W^=D<<18|D>>>14}{let D=H+q|0;Q^=D<<7|D>>>25}{let D=Q+H|0;re^=D<<9|D>>>23}{let D=re+Q|0;q^=D<<13|D>>>19}{let D=q+re|0;H^=D<<18|D>>>14}{let D=Z+z|0;G^=D<<7|D>>>25}{let D=G+Z|0;M^=D<<9|D>>>23}{let D=M+G|0;z^=D<<13|D>>>19}{let D=z+M|0;Z^=D<<18|D>>>14}{let D=R+te|0;$^=D<<7|D>>>25}{let D=$+R|0;j^=D<<9|D>>>23}{let D=j+$|0;te^=D<<13|D>>>19}{let D=te+j|0;R^=D<<18|D>>>14}{let D=W+$|0;q^=D<<7|D>>>25}{let D=q+W|0;M^=D<<9|D>>>23}{let D=M+q|0;$^=D<<13|D>>>19}{let D=$+M|0;W^=D<<18|D>>>14}{let D=H+F|0;z^=D<<7|D>>>25}{let D=z+H|0;j^=D<<9|D>>>23}{let D=j+z|0;F^=D<<13|D>>>19}{let D=F+j|0;H^=D<<18|D>>>14}{let D=Z+Q|0;te^=D<<7|D>>>25}{let D=te+Z|0;N^=D<<9|D>>>23}{let D=N+te|0;Q^=D<<13|D>>>19}{let D=Q+N|0;Z^=D<<18|D>>>14}{let D=R+G|0;se^=D<<7|D>>>25}{let D=se+R|0;re^=D<<9|D>>>23}{let D=re+se|0;G^=D<<13|D>>>19}{let D=G+re|0;R^=D<<18|D>>>14}}let C=P&1?a:s;l=l+W|0,r[C]=l,f=f+q|0,r[C+1]=f,c=c+M|0,r[C+2]=c,u=u+$|0,r[C+3]=u,p=p+F|0,r[C+4]=p,d=d+H|0,r[C+5]=d,g=g+z|0,r[C+6]=g,w=w+j|0,r[C+7]=w,y=y+N|0,r[C+8]=y,S=S+Q|0,r[C+9]=S,b=b+Z|0,r[C+10]=b,A=A+te|0,r[C+11]=A,k=k+se|0,r[C+12]=k,T=T+re|0,r[C+13]=T,E=E+G|0,r[C+14]=E,O=O+R|0,r[C+15]=O,P&1?a+=16:s+=16}}function LC(t,e,r){let o=rs({dkLen:32,asyncTick:10,maxmem:MC},r,"opts",["N","r","p","onProgress"]),{N:n,r:s,p:a,dkLen:i,asyncTick:l,maxmem:f,onProgress:c}=o;if(st(n,"N"),st(s,"r"),st(a,"p"),st(i,"dkLen"),st(l,"asyncTick"),st(f,"maxmem"),c!==void 0&&typeof c!="function")throw new TypeError('"onProgress" must be a function');if(s<1)throw new Error('"r" expected integer >= 1');let u=128*s,p=u/4,d=Math.pow(2,32);if(n<=1||(n&n-1)!==0||n>d)throw new Error('"N" expected a power of 2, and 2^1 <= N <= 2^32');if(a<1||a>(d-1)*32/u)throw new Error('"p" expected integer 1..((2^32 - 1) * 32) / (128 * r)');if(i<1||i>(d-1)*32)throw new RangeError('"dkLen" expected integer 1..(2^32 - 1) * 32');on(i,"dkLen");let g=u*(n+a+1);if(g>f)throw new RangeError('"maxmem" limit was hit: memUsed(128*r*(N+p+1))='+g+", maxmem="+f);if(i>f)throw new RangeError('"maxmem" limit was hit: dkLen='+i+", maxmem="+f);let w=hf(t,"password");typeof e!="string"&&ot(e,void 0,"salt");let y=typeof t=="string"?w:Si(w),S,b,A;try{let E=new Uint8Array(u*a);S=E,i1(y,e,E.length,E),b=new Int32Array(p*n),A=new Int32Array(p)}catch(E){throw Be(y),S&&Be(S),E}let k=Tg(S),T;if(c){let E=2*n*a,O=Math.max(Math.floor(E/1e4),1),P=0;T=()=>{if(P++,c&&(!(P%O)||P===E))try{c(P/E)}catch(W){throw Be(S,b,A,y),W}}}return{N:n,r:s,p:a,dkLen:i,blockSize32:p,V:b,B32:k,B:S,tmp:A,pwd:y,blockMixCb:T,asyncTick:l}}function UC(t,e,r,o,n){try{return i1(t,r,e)}finally{Be(r,o,n,t)}}async function l1(t,e,r){let{N:o,r:n,p:s,dkLen:a,blockSize32:i,V:l,B32:f,B:c,tmp:u,pwd:p,blockMixCb:d,asyncTick:g}=LC(t,e,r),w=()=>Be(c,l,u,p);a1(f);let y=o-1;for(let S=0;S<s;S++){let b=i*S;for(let P=0;P<i;P++)l[P]=f[b+P];let A=0;await Md(o-1,g,()=>{_m(l,A,l,A+=i,n),d&&d()},w),_m(l,(o-1)*i,f,b,n),d&&d();let k=f,T=b,E=u,O=0;await Md(o,g,()=>{let W=((k[T+i-16]&y)>>>0)*i;for(let $=0;$<i;$+=8){let F=T+$,H=W+$;k[F]^=l[H],k[F+1]^=l[H+1],k[F+2]^=l[H+2],k[F+3]^=l[H+3],k[F+4]^=l[H+4],k[F+5]^=l[H+5],k[F+6]^=l[H+6],k[F+7]^=l[H+7]}_m(k,T,E,O,n);let q=k;k=E,E=q;let M=T;T=O,O=M,d&&d()},w)}return a1(f),UC(p,a,c,l,u)}function f1(t){return t instanceof Uint8Array||ArrayBuffer.isView(t)&&t.constructor.name==="Uint8Array"&&"BYTES_PER_ELEMENT"in t&&t.BYTES_PER_ELEMENT===1}var km=t=>t?`"${t}" `:"";function vo(t,e=""){if(typeof t!="number")throw new TypeError(km(e)+"expected number, got "+typeof t);if(!Number.isSafeInteger(t)||t<0)throw new RangeError(km(e)+"expected integer >= 0, got "+t);return t}function Rn(t,e,r=""){if(f1(t)&&(e===void 0||t.length===e))return t;e!==void 0&&vo(e,"length");let o=f1(t),n=e!==void 0?` of length ${e}`:"",s=o?`length=${t.length}`:`type=${typeof t}`,a=km(r)+"expected Uint8Array"+n+", got "+s;throw o?new RangeError(a):new TypeError(a)}function rc(t){if(typeof t!="function"||typeof t.create!="function")throw new TypeError("expected hash wrapped by utils.createHasher");if(vo(t.outputLen),vo(t.blockLen),t.outputLen<1||t.blockLen<1)throw new Error("hash blockLen / outputLen must be >= 1")}var IC=(t,e)=>{if(t===null||typeof t!="object"||Array.isArray(t))throw new TypeError((e==="object"?"":`"${e}" `)+"expected object, got type="+typeof t)},u1=(t,e)=>{IC(t,e);let r=Object.getPrototypeOf(t);if(r!==Object.prototype&&r!==null)throw new TypeError(`"${e}" expected plain object`);if(Object.hasOwn(t,"__proto__"))throw new TypeError(`"${e}.__proto__" is not allowed`)};function Za(t,e=!0){if(t.destroyed)throw new Error("hash was destroyed");if(e&&t.finished)throw new Error("digest() was already called")}function oc(t,e){Rn(t,void 0,"output");let r=e.outputLen;if(!(t.length>=r))throw new RangeError('"output" expected length >= '+r)}function $r(...t){for(let e=0;e<t.length;e++)t[e].fill(0)}function Ja(t){return new DataView(t.buffer,t.byteOffset,t.byteLength)}function oo(t,e){return t<<32-e|t>>>e}function FC(t){if(typeof t!="string")throw new TypeError("string expected");let e=new TextEncoder().encode(t);try{return new Uint8Array(e)}finally{$r(e)}}function Sm(t,e=""){return typeof t=="string"?FC(t):Rn(t,void 0,e)}function vm(t,e,r="opts"){return u1(t,"defaults"),e!==void 0&&u1(e,r),Object.assign(Object.create(null),t,e)}function Am(t,e={}){if(typeof t!="function")throw new TypeError('"hashCons" expected function, got type='+typeof t);e=vm({},e,"info");let r=(n,s)=>t(s).update(n).digest(),o=t(void 0);return r.outputLen=o.outputLen,r.blockLen=o.blockLen,r.canXOF=o.canXOF,r.create=n=>t(n),Object.assign(r,e),Object.freeze(r)}function c1(t=32){vo(t,"bytesLength");let e=typeof globalThis=="object"?globalThis.crypto:null;if(typeof e?.getRandomValues!="function")throw new Error("crypto.getRandomValues must be defined");if(t>65536)throw new RangeError(`"bytesLength" expected <= 65536, got ${t}`);return e.getRandomValues(new Uint8Array(t))}var Tm=t=>({oid:Uint8Array.from([6,9,96,134,72,1,101,3,4,2,t])});var nc=class{oHash;iHash;blockLen;outputLen;canXOF=!1;finished=!1;destroyed=!1;constructor(e,r){if(rc(e),Rn(r,void 0,"key"),this.iHash=e.create(),typeof this.iHash.update!="function")throw new Error("expected Hash instance");this.blockLen=this.iHash.blockLen,this.outputLen=this.iHash.outputLen;let o=this.blockLen,n=new Uint8Array(o);n.set(r.length>o?e.create().update(r).digest():r);for(let s=0;s<n.length;s++)n[s]^=54;this.iHash.update(n),this.oHash=e.create();for(let s=0;s<n.length;s++)n[s]^=106;this.oHash.update(n),$r(n)}update(e){return Za(this),this.iHash.update(e),this}digestInto(e){Za(this),oc(e,this),this.finished=!0;let r=e.subarray(0,this.outputLen);this.iHash.digestInto(r),this.oHash.update(r),this.oHash.digestInto(r),this.destroy()}digest(){let e=new Uint8Array(this.oHash.outputLen);return this.digestInto(e),e}_cloneInto(e){e||=Object.create(Object.getPrototypeOf(this),{});let{oHash:r,iHash:o,finished:n,destroyed:s,blockLen:a,outputLen:i,canXOF:l}=this;return e=e,e.finished=n,e.destroyed=s,e.blockLen=a,e.outputLen=i,e.canXOF=l,e.oHash=r._cloneInto(e.oHash),e.iHash=o._cloneInto(e.iHash),e}clone(){return this._cloneInto()}destroy(){this.destroyed=!0,this.oHash.destroy(),this.iHash.destroy()}},d1=(()=>{let t=((e,r,o)=>new nc(e,r).update(o).digest());return t.create=(e,r)=>new nc(e,r),t})();function DC(t,e,r,o){rc(t);let n=vm({dkLen:32,asyncTick:10},o),{c:s,dkLen:a,asyncTick:i}=n;if(vo(s,"c"),vo(a,"dkLen"),vo(i,"asyncTick"),s<1)throw new Error('"c" (iterations) must be >= 1');if(a<1)throw new Error('"dkLen" must be >= 1');if(a>(2**32-1)*t.outputLen)throw new Error("derived key too long");let l=Sm(e,"password");try{let f=Sm(r,"salt");try{let c=new Uint8Array(a),{iHash:u,oHash:p,outputLen:d}=d1.create(t,l),g=new Uint8Array(d),w=NC(u,p,f,g);return{c:s,dkLen:a,asyncTick:i,DK:c,outputLen:d,eng:w}}finally{typeof r=="string"&&$r(f)}}finally{typeof e=="string"&&$r(l)}}function NC(t,e,r,o){let n=new Uint8Array(4),s=Ja(n),a=t._cloneInto().update(r),i=e._cloneInto(),l=t._cloneInto,f=e._cloneInto;return{u1:(c,u)=>{s.setInt32(0,c,!1),a._cloneInto(i).update(n).digestInto(o),e._cloneInto(i).update(o).digestInto(o),u.set(o.subarray(0,u.length))},rounds:(c,u)=>{for(let p=1;p<c;p++){l.call(t,i).update(o).digestInto(o),f.call(e,i).update(o).digestInto(o);for(let d=0;d<u.length;d++)u[d]^=o[d]}},output:c=>(t.destroy(),e.destroy(),a.destroy(),i.destroy(),$r(o),c)}}function p1(t,e,r,o){let{c:n,dkLen:s,DK:a,outputLen:i,eng:l}=DC(t,e,r,o);for(let f=1,c=0;c<s;f++,c+=i){let u=a.subarray(c,c+i);l.u1(f,u),l.rounds(n,u)}return l.output(a)}var sc=BigInt(4294967295),m1=BigInt(32);function HC(t,e=!1){return e?{h:Number(t&sc),l:Number(t>>m1&sc)}:{h:Number(t>>m1&sc)|0,l:Number(t&sc)|0}}function h1(t,e=!1){let r=t.length,o=new Uint32Array(r),n=new Uint32Array(r);for(let s=0;s<r;s++){let{h:a,l:i}=HC(t[s],e);[o[s],n[s]]=[a,i]}return[o,n]}var qC=t=>t/2**32|0,jC=t=>t>>>0;function g1(t,e,r,o){let n=qC(r),s=jC(r);t.setUint32(e,o?s:n,o),t.setUint32(e+4,o?n:s,o)}var Em=(t,e,r)=>t>>>r,Cm=(t,e,r)=>t<<32-r|e>>>r,Cs=(t,e,r)=>t>>>r|e<<32-r,Ps=(t,e,r)=>t<<32-r|e>>>r,El=(t,e,r)=>t<<64-r|e>>>r-32,Cl=(t,e,r)=>t>>>r-32|e<<64-r;function Ao(t,e,r,o){let n=(e>>>0)+(o>>>0);return{h:t+r+(n/2**32|0)|0,l:n|0}}var x1=(t,e,r)=>(t>>>0)+(e>>>0)+(r>>>0),y1=(t,e,r,o)=>e+r+o+(t/2**32|0)|0,b1=(t,e,r,o)=>(t>>>0)+(e>>>0)+(r>>>0)+(o>>>0),w1=(t,e,r,o,n)=>e+r+o+n+(t/2**32|0)|0,_1=(t,e,r,o,n)=>(t>>>0)+(e>>>0)+(r>>>0)+(o>>>0)+(n>>>0),k1=(t,e,r,o,n,s)=>e+r+o+n+s+(t/2**32|0)|0;function S1(t,e,r){return t&e^~t&r}function v1(t,e,r){return t&e^t&r^e&r}var Pl=class{blockLen;outputLen;canXOF=!1;padOffset;isLE;buffer;view;finished=!1;length=0;pos=0;destroyed=!1;constructor(e,r,o,n){this.blockLen=e,this.outputLen=r,this.padOffset=o,this.isLE=n,this.buffer=new Uint8Array(e),this.view=Ja(this.buffer)}update(e){Za(this),Rn(e);let{view:r,buffer:o,blockLen:n}=this,s=e.length,a=!1;for(let i=0;i<s;){let l=Math.min(n-this.pos,s-i);if(l===n){let f=Ja(e);for(;n<=s-i;i+=n)this.process(f,i);a=!0;continue}o.set(i===0&&l===s?e:e.subarray(i,i+l),this.pos),this.pos+=l,i+=l,this.pos===n&&(this.process(r,0),this.pos=0,a=!0)}return this.length+=e.length,a&&this.roundClean(),this}digestInto(e){Za(this),oc(e,this),this.finished=!0;let{buffer:r,view:o,blockLen:n,isLE:s}=this,{pos:a}=this;r[a++]=128,r.fill(0,a),this.padOffset>n-a&&(this.process(o,0),r.fill(0)),g1(o,n-8,this.length*8,s),this.process(o,0),this.roundClean();let i=e===r?o:Ja(e),l=this.outputLen,f=l/4,c=this.get();if(l%4||f>c.length)throw new Error("invalid outputLen");for(let u=0;u<f;u++)i.setUint32(4*u,c[u],s)}digest(){let{buffer:e,outputLen:r}=this;this.digestInto(e);let o=e.slice(0,r);return this.destroy(),o}_cloneIntoMeta(e){let{buffer:r,length:o,finished:n,destroyed:s,pos:a}=this;return e.destroyed=s,e.finished=n,e.length=o,e.pos=a,a&&e.buffer.set(r),e}clone(){return this._cloneInto()}},A1=Uint32Array.from([1779033703,3144134277,1013904242,2773480762,1359893119,2600822924,528734635,1541459225]);var T1=Uint32Array.from([1779033703,4089235720,3144134277,2227873595,1013904242,4271175723,2773480762,1595750129,1359893119,2917565137,2600822924,725511199,528734635,4215389547,1541459225,327033209]);var WC=Uint32Array.from([1116352408,1899447441,3049323471,3921009573,961987163,1508970993,2453635748,2870763221,3624381080,310598401,607225278,1426881987,1925078388,2162078206,2614888103,3248222580,3835390401,4022224774,264347078,604807628,770255983,1249150122,1555081692,1996064986,2554220882,2821834349,2952996808,3210313671,3336571891,3584528711,113926993,338241895,666307205,773529912,1294757372,1396182291,1695183700,1986661051,2177026350,2456956037,2730485921,2820302411,3259730800,3345764771,3516065817,3600352804,4094571909,275423344,430227734,506948616,659060556,883997877,958139571,1322822218,1537002063,1747873779,1955562222,2024104815,2227730452,2361852424,2428436474,2756734187,3204031479,3329325298]),Mn=new Uint32Array(64),Pm=class extends Pl{A=0;B=0;C=0;D=0;E=0;F=0;G=0;H=0;constructor(e,r){super(64,e,8,!1),this.A=r[0]|0,this.B=r[1]|0,this.C=r[2]|0,this.D=r[3]|0,this.E=r[4]|0,this.F=r[5]|0,this.G=r[6]|0,this.H=r[7]|0}get(){let{A:e,B:r,C:o,D:n,E:s,F:a,G:i,H:l}=this;return[e,r,o,n,s,a,i,l]}set(e,r,o,n,s,a,i,l){this.A=e|0,this.B=r|0,this.C=o|0,this.D=n|0,this.E=s|0,this.F=a|0,this.G=i|0,this.H=l|0}_cloneInto(e){return(e||=new this.constructor).set(...this.get()),this._cloneIntoMeta(e)}process(e,r){for(let u=0;u<16;u++,r+=4)Mn[u]=e.getUint32(r,!1);for(let u=16;u<64;u++){let p=Mn[u-15],d=Mn[u-2],g=oo(p,7)^oo(p,18)^p>>>3,w=oo(d,17)^oo(d,19)^d>>>10;Mn[u]=w+Mn[u-7]+g+Mn[u-16]|0}let{A:o,B:n,C:s,D:a,E:i,F:l,G:f,H:c}=this;for(let u=0;u<64;u++){let p=oo(i,6)^oo(i,11)^oo(i,25),d=c+p+S1(i,l,f)+WC[u]+Mn[u]|0,w=(oo(o,2)^oo(o,13)^oo(o,22))+v1(o,n,s)|0;c=f,f=l,l=i,i=a+d|0,a=s,s=n,n=o,o=d+w|0}o=o+this.A|0,n=n+this.B|0,s=s+this.C|0,a=a+this.D|0,i=i+this.E|0,l=l+this.F|0,f=f+this.G|0,c=c+this.H|0,this.set(o,n,s,a,i,l,f,c)}roundClean(){$r(Mn)}destroy(){this.destroyed=!0,this.set(0,0,0,0,0,0,0,0),$r(this.buffer)}},Om=class extends Pm{constructor(){super(32,A1)}};var E1=h1(["0x428a2f98d728ae22","0x7137449123ef65cd","0xb5c0fbcfec4d3b2f","0xe9b5dba58189dbbc","0x3956c25bf348b538","0x59f111f1b605d019","0x923f82a4af194f9b","0xab1c5ed5da6d8118","0xd807aa98a3030242","0x12835b0145706fbe","0x243185be4ee4b28c","0x550c7dc3d5ffb4e2","0x72be5d74f27b896f","0x80deb1fe3b1696b1","0x9bdc06a725c71235","0xc19bf174cf692694","0xe49b69c19ef14ad2","0xefbe4786384f25e3","0x0fc19dc68b8cd5b5","0x240ca1cc77ac9c65","0x2de92c6f592b0275","0x4a7484aa6ea6e483","0x5cb0a9dcbd41fbd4","0x76f988da831153b5","0x983e5152ee66dfab","0xa831c66d2db43210","0xb00327c898fb213f","0xbf597fc7beef0ee4","0xc6e00bf33da88fc2","0xd5a79147930aa725","0x06ca6351e003826f","0x142929670a0e6e70","0x27b70a8546d22ffc","0x2e1b21385c26c926","0x4d2c6dfc5ac42aed","0x53380d139d95b3df","0x650a73548baf63de","0x766a0abb3c77b2a8","0x81c2c92e47edaee6","0x92722c851482353b","0xa2bfe8a14cf10364","0xa81a664bbc423001","0xc24b8b70d0f89791","0xc76c51a30654be30","0xd192e819d6ef5218","0xd69906245565a910","0xf40e35855771202a","0x106aa07032bbd1b8","0x19a4c116b8d2d0c8","0x1e376c085141ab53","0x2748774cdf8eeb99","0x34b0bcb5e19b48a8","0x391c0cb3c5c95a63","0x4ed8aa4ae3418acb","0x5b9cca4f7763e373","0x682e6ff3d6b2b8a3","0x748f82ee5defb2fc","0x78a5636f43172f60","0x84c87814a1f0ab72","0x8cc702081a6439ec","0x90befffa23631e28","0xa4506cebde82bde9","0xbef9a3f7b2c67915","0xc67178f2e372532b","0xca273eceea26619c","0xd186b8c721c0c207","0xeada7dd6cde0eb1e","0xf57d4f7fee6ed178","0x06f067aa72176fba","0x0a637dc5a2c898a6","0x113f9804bef90dae","0x1b710b35131c471b","0x28db77f523047d84","0x32caab7b40c72493","0x3c9ebe0a15c9bebc","0x431d67c49c100d4c","0x4cc5d4becb3e42b6","0x597f299cfc657e2a","0x5fcb6fab3ad6faec","0x6c44198c4a475817"].map(t=>BigInt(t))),VC=E1[0],GC=E1[1],Ln=new Uint32Array(80),Un=new Uint32Array(80),Bm=class extends Pl{Ah=0;Al=0;Bh=0;Bl=0;Ch=0;Cl=0;Dh=0;Dl=0;Eh=0;El=0;Fh=0;Fl=0;Gh=0;Gl=0;Hh=0;Hl=0;constructor(e,r){super(128,e,16,!1),this.Ah=r[0]|0,this.Al=r[1]|0,this.Bh=r[2]|0,this.Bl=r[3]|0,this.Ch=r[4]|0,this.Cl=r[5]|0,this.Dh=r[6]|0,this.Dl=r[7]|0,this.Eh=r[8]|0,this.El=r[9]|0,this.Fh=r[10]|0,this.Fl=r[11]|0,this.Gh=r[12]|0,this.Gl=r[13]|0,this.Hh=r[14]|0,this.Hl=r[15]|0}get(){let{Ah:e,Al:r,Bh:o,Bl:n,Ch:s,Cl:a,Dh:i,Dl:l,Eh:f,El:c,Fh:u,Fl:p,Gh:d,Gl:g,Hh:w,Hl:y}=this;return[e,r,o,n,s,a,i,l,f,c,u,p,d,g,w,y]}set(e,r,o,n,s,a,i,l,f,c,u,p,d,g,w,y){this.Ah=e|0,this.Al=r|0,this.Bh=o|0,this.Bl=n|0,this.Ch=s|0,this.Cl=a|0,this.Dh=i|0,this.Dl=l|0,this.Eh=f|0,this.El=c|0,this.Fh=u|0,this.Fl=p|0,this.Gh=d|0,this.Gl=g|0,this.Hh=w|0,this.Hl=y|0}_cloneInto(e){return(e||=new this.constructor).set(...this.get()),this._cloneIntoMeta(e)}process(e,r){for(let A=0;A<16;A++,r+=4)Ln[A]=e.getUint32(r),Un[A]=e.getUint32(r+=4);for(let A=16;A<80;A++){let k=Ln[A-15]|0,T=Un[A-15]|0,E=Cs(k,T,1)^Cs(k,T,8)^Em(k,T,7),O=Ps(k,T,1)^Ps(k,T,8)^Cm(k,T,7),P=Ln[A-2]|0,W=Un[A-2]|0,q=Cs(P,W,19)^El(P,W,61)^Em(P,W,6),M=Ps(P,W,19)^Cl(P,W,61)^Cm(P,W,6),$=b1(O,M,Un[A-7],Un[A-16]),F=w1($,E,q,Ln[A-7],Ln[A-16]);Ln[A]=F|0,Un[A]=$|0}let{Ah:o,Al:n,Bh:s,Bl:a,Ch:i,Cl:l,Dh:f,Dl:c,Eh:u,El:p,Fh:d,Fl:g,Gh:w,Gl:y,Hh:S,Hl:b}=this;for(let A=0;A<80;A++){let k=Cs(u,p,14)^Cs(u,p,18)^El(u,p,41),T=Ps(u,p,14)^Ps(u,p,18)^Cl(u,p,41),E=u&d^~u&w,O=p&g^~p&y,P=_1(b,T,O,GC[A],Un[A]),W=k1(P,S,k,E,VC[A],Ln[A]),q=P|0,M=Cs(o,n,28)^El(o,n,34)^El(o,n,39),$=Ps(o,n,28)^Cl(o,n,34)^Cl(o,n,39),F=o&s^o&i^s&i,H=n&a^n&l^a&l;S=w|0,b=y|0,w=d|0,y=g|0,d=u|0,g=p|0,{h:u,l:p}=Ao(f|0,c|0,W|0,q|0),f=i|0,c=l|0,i=s|0,l=a|0,s=o|0,a=n|0;let z=x1(q,$,H);o=y1(z,W,M,F),n=z|0}({h:o,l:n}=Ao(this.Ah|0,this.Al|0,o|0,n|0)),{h:s,l:a}=Ao(this.Bh|0,this.Bl|0,s|0,a|0),{h:i,l}=Ao(this.Ch|0,this.Cl|0,i|0,l|0),{h:f,l:c}=Ao(this.Dh|0,this.Dl|0,f|0,c|0),{h:u,l:p}=Ao(this.Eh|0,this.El|0,u|0,p|0),{h:d,l:g}=Ao(this.Fh|0,this.Fl|0,d|0,g|0),{h:w,l:y}=Ao(this.Gh|0,this.Gl|0,w|0,y|0),{h:S,l:b}=Ao(this.Hh|0,this.Hl|0,S|0,b|0),this.set(o,n,s,a,i,l,f,c,u,p,d,g,w,y,S,b)}roundClean(){$r(Ln,Un)}destroy(){this.destroyed=!0,$r(this.buffer),this.set(0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0)}},Rm=class extends Bm{constructor(){super(64,T1)}};var C1=Am(()=>new Om,Tm(1));var P1=Am(()=>new Rm,Tm(3));var zC=t=>t[0]==="\u3042\u3044\u3053\u304F\u3057\u3093";function O1(t){for(let e=0;e<t.length;e++){let r=t.charCodeAt(e);if(r>=55296&&r<=56319){if(e+1>=t.length)return!1;let o=t.charCodeAt(++e);if(o<56320||o>57343)return!1}else if(r>=56320&&r<=57343)return!1}return!0}function B1(t){if(typeof t!="string")throw new TypeError("invalid mnemonic type: "+typeof t);if(!O1(t))throw new TypeError("expected well-formed Unicode string");return t.normalize("NFKD")}function R1(t){let e=B1(t),r=e.split(" ");if(![12,15,18,21,24].includes(r.length))throw new Error("Invalid mnemonic");return{nfkd:e,words:r}}function M1(t){if(Rn(t),![16,20,24,28,32].includes(t.length))throw new RangeError("invalid entropy length")}function L1(t,e=128){if(vo(e),e%32!==0||e>256)throw new RangeError("Invalid entropy");return ZC(c1(e/8),t)}var U1=t=>{let e=8-t.length/4;return C1(t)[0]>>e<<e};function I1(t){if(!Array.isArray(t)||t.length!==2048||typeof t[0]!="string")throw new TypeError("Wordlist: expected array of 2048 strings");t.forEach(e=>{if(typeof e!="string")throw new TypeError("wordlist: non-string element: "+e);if(!O1(e))throw new TypeError("wordlist: expected well-formed Unicode string")})}function KC(t,e){I1(e);let r=new Uint8Array(t.length+1);r.set(t),r[t.length]=U1(t);let o=[],n=0,s=0;for(let a of r)n=n<<8|a,s+=8,s>=11&&(s-=11,o.push(e[n>>>s&2047]),n&=(1<<s)-1);return o}function XC(t,e){I1(e);let r=t.length/3*4,o=new Uint8Array(r+1),n=0,s=0,a=0;for(let l of t){let f=e.indexOf(l);if(f===-1)throw new Error("Unknown word: "+l);for(n=n<<11|f,s+=11;s>=8;)s-=8,o[a++]=n>>>s&255;n&=(1<<s)-1}s>0&&(o[a]=n<<8-s);let i=o.subarray(0,r);if(o[r]!==U1(i))throw new Error("Invalid checksum");return Uint8Array.from(i)}function YC(t,e){let{words:r}=R1(t),o=XC(r,e);return M1(o),o}function ZC(t,e){return M1(t),KC(t,e).join(zC(e)?"\u3000":" ")}function F1(t,e){try{YC(t,e)}catch{return!1}return!0}var JC=t=>{if(typeof t!="string")throw new TypeError("invalid passphrase type: "+typeof t);return B1("mnemonic"+t)};function D1(t,e=""){return p1(P1,R1(t).nfkd,JC(e),{c:2048,dkLen:64})}var ac=Object.freeze(`abandon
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
`));var Mm="smt wallet",QC=[44,7564660,0],e8=2**31,t8={N:2**17,r:8,p:1,dkLen:32},Lm=8,ic=t=>Uint8Array.from(Re(t)),Um=t=>new TextEncoder().encode(t),Qa=()=>JSON.parse(localStorage.getItem(Mm))??void 0,Os=new Gt(void 0);function N1(){Os.set(Qa()),addEventListener("storage",()=>Qa()?.phrase!==Os.value?.phrase&&Os.set(Qa()))}var H1=()=>L1(ac,256);function q1(t){let e=t.normalize("NFKD").toLowerCase().split(/\s+/).filter(Boolean),r=e.findIndex(o=>!ac.includes(o));if(r>=0)throw new Error(`Word ${r+1} is mistyped.`);if(![12,15,18,21,24].includes(e.length))throw new Error(`A phrase has 12, 15, 18, 21 or 24 words, not ${e.length}.`);if(!F1(e.join(" "),ac))throw new Error("A word is wrong, or two words are swapped.");return e.join(" ")}function Im(t){let e=zi(da,Um("ed25519 seed"),D1(t));for(let r of QC){let[o,n]=[e.subarray(0,32),e.subarray(32)],s=he(Uint8Array.of(0),o,Lo(e8+r,4));e=zi(da,n,s)}return ga.import(le(e.subarray(0,32)))}async function j1({publicKey:t,salt:e,nonce:r},o){let n=await l1(Um(o.normalize("NFKD")),ic(e),t8),s=["encrypt","decrypt"];return[{name:"AES-GCM",iv:ic(r),additionalData:ic(t)},await crypto.subtle.importKey("raw",Uint8Array.from(n),"AES-GCM",!1,s)]}async function $1(t,e){let r={version:1,publicKey:le(Im(t).publicKey),salt:le(mo(16)),nonce:le(mo(12))},o=await crypto.subtle.encrypt(...await j1(r,e),Um(t));if(Qa())throw new Error("Another tab has made a wallet meanwhile. Reload to see it.");let n={...r,phrase:le(new Uint8Array(o))};localStorage.setItem(Mm,JSON.stringify(n)),navigator.storage?.persist?.(),Os.set(n)}async function lc(t,e){let r=await crypto.subtle.decrypt(...await j1(t,e),ic(t.phrase)).catch(()=>Promise.reject(new Error("The passphrase is wrong.")));return new TextDecoder().decode(r)}function W1(t){Qa()?.phrase===t.phrase&&localStorage.removeItem(Mm),Os.set(Qa())}var r8=1500,o8=864e5,n8={declined:"the user has declined the request",outcome_unknown:"the user has approved the request before, so it may have happened",abandoned:"the user has given up a request that is too old"};function Fm(t,e=!1,r="declined"){t.reply({error:{kind:r,message:n8[r],signed:e}}),t.leave()}function Nm({of:{kind:t,origin:e}}){return t==="user"?null:h("p",{id:"asker",class:"asker",children:e?h(ke,{children:["Asked by ",h("b",{children:e})]}):"Asked by a link or a code. The wallet cannot tell who has made it."})}function V1({sender:t,action:e,agree:r}){let o=()=>(t.reply(r()),t.leave());return h("div",{class:"choices",children:[h("button",{onClick:()=>Fm(t),children:"Decline"}),h("button",{class:"primary",disabled:!wm(),onClick:o,children:e})]})}function G1({sender:t}){let{address:e,vault:r}=it();return h(Vt,{title:"Share your address?",children:[h(Nm,{of:t}),h(lt,{children:[h(yt,{of:e,full:!0}),h("p",{children:"With it, the site can see your balance and your payments. It cannot spend anything."}),h(V1,{sender:t,action:"Share",agree:()=>({publicKey:r.publicKey})})]})]})}function z1({sender:t,plan:{asset:e}}){return h(Vt,{title:"Add an asset to your list?",children:[h(Nm,{of:t}),h(lt,{children:[h(Es,{of:e}),h("p",{children:"Anybody can copy a name, so check the address."}),h(V1,{sender:t,action:"Add",agree:()=>(Xa(e.address,!0),{})})]})]})}var Dm=({id:t,error:e})=>!!e?.is("too_old","revoked")&&Date.now()-jo(t)>o8;function s8(t,e){let r=t.error;return r.is("insufficient_funds")?"At the last try you had too little money for this.":Dm(t)?"The node says that this request is too old to tell whether it has happened. Find that out before you begin anew.":r.is("too_old","revoked")?"The node cannot tell whether this has happened. Try again later.":r.details.signed===!1?`This try has signed nothing: ${Ke(r.message)}.`:e?"There is no answer yet, so this may be paid, now or later. It is never paid twice.":`There is no answer yet. The call runs at most once, within five minutes of the request. (${Ke(r.message)})`}function a8({error:t},e){return e?t?"Not paid":"Paid":t?"The call has not succeeded":"Done"}function i8({ending:{paid:t,error:e},isPayment:r}){return e?.is("cancelled")?h(Pe,{children:"Cancelled. This request will never pay."}):e?.is("expired")?h(Pe,{tone:"warn",children:"The call has expired without running."}):e?h(Pe,{tone:"bad",children:[r&&e.refused?"The object has refused it, and sends the money back, less the fee.":"It has failed."," ",h("div",{children:["Reason: ",h(ar,{text:JSON.stringify(e.message)})]})]}):t?.replayed?h(Pe,{tone:"info",children:"You had already paid this. Nothing more was paid."}):h(Pe,{tone:"info",children:r?"Paid.":"Done."})}function l8({request:t},e){let{address:r}=it();return It(async()=>{if(!e||!t.amount)return!1;let n={address:r,ids:[$o({...t,id:e})]};return(await pt.call("smt_getRequests",n)).requests[0].state==="paid"},"").reply??!1}function K1({sender:t,plan:e}){let{network:r,address:o}=it(),n=It(()=>o1(r,e,o),o),s=e.request.amount?"Approve this payment?":"Approve this call?",[a,i]=Le(s);return h(Vt,{title:a,children:[h(Nm,{of:t}),n.reply===void 0?h(sr,{of:n.error,what:"Your gas"}):h(lt,{children:[h(s1,{plan:e,gasMoney:n.reply}),h(f8,{sender:t,plan:e,gasMoney:n.reply,setHeading:i})]})]})}function f8({sender:t,plan:e,gasMoney:r,setHeading:o}){let{network:n,address:s,vault:a}=it(),{request:i,asset:l}=e,f=Kr(()=>new Da(s,kn(i)),[]),c=Oo(i.id??f.id),[u,p]=Le(),[d,g]=Le(!1),[w,y]=[wm(),l8(e,c.current)],[S,b]=[!!i.amount,u?.error],A=u&&(!b||b.final);wt(()=>{A&&(f.close(u.id),o(a8(u,S)),!b&&t.kind==="site"&&setTimeout(t.leave,r8))},[u]);let k=async({passphrase:O,isListed:P},W)=>{let q=Im(await lc(a,O)),M=c.current??await zo(n).newId(i.payee),$=i.id??f.begin(M),F=c.current??=$;P&&Xa(l.address,!0);let H={network:n,plan:e,key:q,id:F,gasMoney:r,isUnwanted:W==="cancel"};try{p({id:F,paid:await n1({...H,proven:t.reply})})}catch(z){let j=yl(z);j.details.signed===!1?f.abandon(F):g(!0),p({id:F,error:j})}},T=()=>{let O=d||y?"outcome_unknown":"declined";if(!u||!Dm(u))return Fm(t,d,O);f.close(u.id),Fm(t,d,"abandoned")},E=u?.paid?.id??b?.details.id;return A?h(ke,{children:[h(i8,{ending:u,isPayment:S}),h(En,{of:[["Payment",E&&h("span",{id:"payment",children:h(yt,{of:E,full:!0})})]]}),h("button",{onClick:t.leave,children:"Close"})]}):h(ke,{children:[(S||r>0n)&&!y&&h(u8,{needed:(i.amount||r)+n.fee}),h(c8,{plan:e}),y&&h(Pe,{children:"The node says that you have paid this already. It will not be paid twice, so approve it again to get the receipt."}),h(Sr,{submit:k,children:[l&&!Bn.value.includes(l.address)&&h("label",{class:"option",children:[h("input",{type:"checkbox",name:"isListed",defaultChecked:!0}),h("span",{children:["Show ",l===e.call?.asset?"this asset":h(Es,{of:l})," in my wallet"]})]}),t.origin&&h("small",{class:"quiet",children:"If you approve, the site learns your address."}),h(Qu,{}),b&&h(Pe,{tone:"warn",children:s8(u,S)}),h("div",{class:"choices",children:[h("button",{type:"button",onClick:T,children:u&&Dm(u)?"Begin anew":d?"Decide later":y?"Close":"Decline"}),h("button",{class:"primary",disabled:!w,children:b?S?"Pay":"Try again":"Approve"})]}),d&&S&&h("button",{id:"cancel",children:"Cancel the payment, for a fee"})]})]})}function u8({needed:t}){let{live:e}=Vu(it().address);if(!e)return null;let r=t-BigInt(e.balance);return h(ke,{children:[h(En,{of:[["You have",h("output",{id:"balance",children:h(Ut,{of:e.balance})})]]}),r>0n&&h(ke,{children:[h(Pe,{tone:"warn",children:["You lack ",h(Ut,{of:r}),"."]}),h(ec,{})]})]})}function c8({plan:{call:t}}){let{address:e}=it();return It(async()=>!t?.gift||Xw(t.asset,e,t.gift.count),e).reply===!1?h(Pe,{tone:"warn",children:"The node says that you do not have this, so the call would fail."}):null}var d8=(()=>{let t=[];for(let e=1;e<=40;e++){let r=(16*e+128)*e+64;if(e>=2){let o=Math.floor(e/7)+2;r-=(25*o-10)*o-55,e>=7&&(r-=36)}t.push(r>>>3)}return t})(),p8=["low","medium","quartile","high"],m8={low:[7,10,15,20,26,18,20,24,30,18,20,24,26,30,22,24,28,30,28,28,28,28,30,30,26,28,30,30,30,30,30,30,30,30,30,30,30,30,30,30],medium:[10,16,26,18,24,16,18,22,22,26,30,22,22,24,24,28,28,26,26,26,26,28,28,28,28,28,28,28,28,28,28,28,28,28,28,28,28,28,28,28],quartile:[13,22,18,26,18,24,18,22,20,24,28,26,24,20,30,24,28,28,26,30,28,30,30,30,30,28,30,30,30,30,30,30,30,30,30,30,30,30,30,30],high:[17,28,22,16,22,28,26,26,24,28,24,28,22,24,24,30,28,28,26,28,30,24,30,30,30,30,30,30,30,30,30,30,30,30,30,30,30,30,30,30]},h8={low:[1,1,1,1,1,2,2,2,2,4,4,4,4,4,6,6,6,6,7,8,8,9,9,10,12,12,12,13,14,15,16,17,18,19,19,20,21,22,24,25],medium:[1,1,1,2,2,4,4,4,5,5,5,8,9,9,10,10,11,13,14,16,17,17,18,20,21,23,25,26,28,29,31,33,35,37,38,40,43,45,47,49],quartile:[1,1,2,2,4,4,6,6,8,8,8,10,12,16,12,17,16,18,21,20,23,23,25,27,29,34,34,35,38,40,43,45,48,51,53,56,59,62,65,68],high:[1,1,2,4,4,4,5,6,8,8,11,11,16,16,18,16,19,21,25,25,25,34,30,32,35,37,40,42,45,48,51,54,57,60,63,66,70,74,77,81]},g8={low:1,medium:0,quartile:3,high:2},cc="0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ $%*+-./:";function x8(t){if(t=r2(t),t===1)return[];let e=21+4*(t-1)-7,r=Math.ceil((e-6)/28),o=Math.floor((e-6)/r);o%2?o+=1:(e-6)%r*2>=r&&(o+=2);let n=[6];for(let s=1;s<r;s++)n.push(e-(r-s)*o);return n.push(e),n}function y8(t,e){let r=g8[t]<<3|e,o=r;for(let n=0;n<10;n++)o=o<<1^(o>>9)*1335;return(r<<10|o)^21522}function b8(t){let e=t;for(let r=0;r<12;r++)e=e<<1^(e>>11)*7973;return t<<12|e}var w8={numeric:1,alphanumeric:2,byte:4},Bl={numeric:[10,12,14],alphanumeric:[9,11,13],byte:[8,16,16]},t2=(()=>{let t=new Uint8Array(510),e=new Uint8Array(256);for(let r=0,o=1;r<255;r++)t[r]=t[r+255]=o,e[o]=r,o<<=1,o&256&&(o^=285);return{exp:t,log:e}})();function _8(t){let{exp:e,log:r}=t2,o=new Uint8Array(t);o[t-1]=1;for(let n=0,s=1;n<t;n++){for(let a=0;a<t;a++){let i=o[a];o[a]=(i?e[r[i]+r[s]]:0)^(a+1<t?o[a+1]:0)}s=e[r[s]+1]}return o}var X1=[];function k8(t){let e=X1[t];if(e!==void 0)return e;let r=_8(t),{exp:o,log:n}=t2,s=t+3>>>2,a=new Int32Array(256*s);for(let i=1;i<256;i++){let l=n[i];for(let f=0;f<t;f++){let c=r[f];c&&(a[i*s+(f>>>2)]|=o[n[c]+l]<<8*(f&3))}}return X1[t]={gen:r,mul32:a}}var S8=new Int32Array(8);function v8(t,e,r){let o=e.length,n=r.length>>>8,s=n-1,a=S8.fill(0,0,n);for(let l=0;l<t.length;l++){let f=a[0],c=(t[l]^f&255)*n;for(let u=0;u<s;u++){let p=a[u+1];a[u]=(f>>>8|p<<24)^r[c+u],f=p}a[s]=f>>>8^r[c+s]}let i=new Uint8Array(o);for(let l=0;l<o;l++)i[l]=a[l>>>2]>>>8*(l&3);return i}function dc(t,e){let r=d8[t-1],o=m8[e][t-1],n=h8[e][t-1],s=Math.floor(r/n)-o,a=n-r%n;return{words:o,numBlocks:n,shortBlocks:a,blockLen:s,capacity:(r-o*n)*8}}var Eo=t=>{throw new Error(t)};function r2(t){if(typeof t!="number")throw new TypeError(`"ver" expected number, got type=${typeof t}`);if(!Number.isSafeInteger(t))throw new RangeError(`"ver" expected safe integer, got ${t}`);if(t<1||t>40)throw new RangeError(`Invalid version=${t}. Expected number [1..40]`);return t}function A8(t){let e="numeric";for(let r=0;r<t.length;r++){let o=Rl[t.charCodeAt(r)];if(!(o>=0))return"byte";o>9&&(e="alphanumeric")}return e}var Rl=(()=>{let t=new Int8Array(128).fill(-1);for(let e=0;e<cc.length;e++)t[cc.charCodeAt(e)]=e;return t})();function T8(t,e,r,o,n){let s=dc(t,e),a=Bl[o][Math.floor((t+7)/17)],i=o==="byte"?n.length:r.length;i>=1<<a&&Eo("Capacity overflow");let l=new Uint8Array(s.capacity>>>3),f=0,c=0,u=0,p=(O,P)=>{for(f=f<<P|O,c+=P;c>=8;)l[u++]=f>>>(c-=8)&255};if(p(w8[o],4),p(i,a),o==="numeric")for(let O=0;O<i;O+=3){let P=Math.min(3,i-O);p(Number(r.slice(O,O+P)),[0,4,7,10][P])}else if(o==="alphanumeric"){for(let O=0;O+1<i;O+=2)p(Rl[r.charCodeAt(O)]*45+Rl[r.charCodeAt(O+1)],11);i&1&&p(Rl[r.charCodeAt(i-1)],6)}else for(let O=0;O<n.length;O++)p(n[O],8);let d=u*8+c;d>s.capacity&&Eo("Capacity overflow"),c&&(l[u]=f<<8-c&255),d+=Math.min(4,s.capacity-d),d&7&&(d+=8-(d&7));for(let O=d>>>3,P=0;O<l.length;O++,P^=1)l[O]=P?17:236;let{words:g,numBlocks:w,shortBlocks:y,blockLen:S}=s,b=k8(g),A=[],k=[];for(let O=0,P=0;O<w;O++){let W=S+(O<y?0:1);A.push(l.subarray(P,P+W)),k.push(v8(A[O],b.gen,b.mul32)),P+=W}let T=new Uint8Array(l.length+g*w),E=0;for(let O=0;O<=S;O++)for(let P of A)O<P.length&&(T[E++]=P[O]);for(let O=0;O<g;O++)for(let P of k)T[E++]=P[O];return T}function E8(t,e){let r=t%2,o=e%2,n=t%3,s=n*(e%3)%3,a=r&o,i=0;return r===o&&(i|=1),o===0&&(i|=2),n===0&&(i|=4),(t+e)%3===0&&(i|=8),(Math.floor(e/2)+Math.floor(t/3))%2===0&&(i|=16),a+s===0&&(i|=32),(a+s)%2===0&&(i|=64),((r^o)+s)%2===0&&(i|=128),i}var C8=(()=>{let t=new Uint8Array(72);for(let e=0;e<12;e++)for(let r=0;r<6;r++)t[e*6+r]=E8(r,e);return t})();function P8(t,e){return C8[e%12*6+t%6]}var Y1=(()=>{let t=new Uint8Array(65536);for(let e=1;e<t.length;e++)t[e]=t[e>>>1]+(e&1);return t})(),ti=t=>Y1[t&65535]+Y1[t>>>16],O8=new Int32Array(32);function B8(t){let e=[1431655765,858993459,252645135,16711935,65535];for(let r=0;r<5;r++){let o=e[r],n=1<<r;for(let s=0;s<32;s+=n<<1)for(let a=0;a<n;a++){let i=t[s+a],l=t[s+a+n],f=(i>>>n^l)&o;t[s+a]=i^f<<n,t[s+a+n]=l^f}}}var Bs=t=>{let e=t+31>>>5;return{size:t,words:e,v:new Int32Array(e*t)}},R8=(t,e,r)=>t.v[r*t.words+(e>>>5)]>>>(e&31)&1,To=(t,e,r,o)=>{let n=r*t.words+(e>>>5),s=1<<(e&31);t.v[n]=o?t.v[n]|s:t.v[n]&~s};function o2(t,e){let{size:r,words:o,v:n}=t,s=O8;for(let a=0;a<r;a+=32)for(let i=0;i<o;i++){let l=Math.min(32,r-a);for(let f=0;f<l;f++)s[f]=n[(a+f)*o+i];s.fill(0,l),B8(s);for(let f=0,c=i*32;f<32&&c<r;f++,c++)e.v[c*e.words+(a>>>5)]=s[f]}}function Z1(t){let{size:e,words:r,v:o}=t,n=e&31?~(-1<<(e&31)):-1,s=0;for(let a=0;a<r;a++){let i=a===r-1?n:-1,l=o[3*r+a],f=-1,c=o[a]^o[r+a],u=o[r+a]^o[2*r+a],p=o[2*r+a]^l;for(let d=0,g=4*r+a;d<=e-5;d++,g+=r){let w=o[g],y=l^w,S=~(c|u|p|y)&i;S&&(s+=ti(S)+2*ti(S&f)),f=c,c=u,u=p,p=y,l=w}}return s}function J1(t){let{size:e,words:r,v:o}=t,n=e&31?~(-1<<(e&31)):-1,s=0;for(let a=0;a<r;a++){let i=a===r-1?n:-1,l=a,f=o[l],c=o[l+=r],u=o[l+=r],p=o[l+=r],d=o[l+=r],g=o[l+=r],w=o[l+=r],y=o[l+=r],S=o[l+=r],b=o[l+=r];for(let A=0;A<=e-11;A++){let k=o[l+=r],T=i&f&~c&u&p&d&~g&w&~(y|S|b|k),E=i&~(f|c|u|p)&d&~g&w&y&S&~b&k;s+=ti(T)+ti(E),f=c,c=u,u=p,p=d,d=g,g=w,w=y,y=S,S=b,b=k}}return s}function M8(t,e,r=1/0){let{size:o,words:n,v:s}=t,a=Z1(t)+Z1(e);if(a>=r)return a;let i=~(-1<<o-32*(n-1)-1),l=0,f=0;for(let d=0;d<o;d++)for(let g=0;g<n;g++){let w=s[d*n+g];if(f+=ti(w),d===o-1)continue;let y=s[(d+1)*n+g],S=g+1<n?s[d*n+g+1]:0,b=g+1<n?s[(d+1)*n+g+1]:0,A=~(w^y),k=~(w^(w>>>1|S<<31)),T=~(y^(y>>>1|b<<31)),E=A&k&T;g===n-1&&(E&=i),l+=ti(E)}let c=o*o,u=Math.ceil(Math.max(0,Math.abs(f*100-c*50)-c*5)/(c*5)),p=a+3*l+10*u;return p>=r?p:p+40*(J1(t)+J1(e))}function L8(t,e,r,o){let n=t.size,s=y8(r,o);for(let a=0;a<15;a++){let i=s>>a&1;a<6?To(t,8,a,i):a<8?To(t,8,a+1,i):a===8?To(t,7,8,i):To(t,14-a,8,i),a<8?To(t,n-1-a,8,i):To(t,8,n-15+a,i)}if(To(t,8,n-8,1),e>=7){let a=b8(e);for(let i=0;i<18;i++){let l=a>>i&1,f=n-11+i%3,c=i/3|0;To(t,f,c,l),To(t,c,f,l)}}}var fc;function U8(t){let e=21+4*(t-1),r=Bs(e),o=new Uint8Array(e*e),n=(u,p,d)=>{To(r,u,p,d),o[p*e+u]=1};for(let[u,p]of[[0,0],[e-7,0],[0,e-7]])for(let d=-1;d<8;d++)for(let g=-1;g<8;g++){let w=u+g,y=p+d;if(w<0||y<0||w>=e||y>=e)continue;let S=g>=0&&g<7&&d>=0&&d<7&&(g===0||g===6||d===0||d===6||g>1&&g<5&&d>1&&d<5);n(w,y,S?1:0)}let s=x8(t);for(let u of s)for(let p of s)if(!o[u*e+p])for(let d=-2;d<=2;d++)for(let g=-2;g<=2;g++){let w=Math.max(Math.abs(g),Math.abs(d))!==1;n(p+g,u+d,w?1:0)}for(let u=0;u<e;u++)o[6*e+u]||n(u,6,u%2===0?1:0),o[u*e+6]||n(6,u,u%2===0?1:0);for(let u=0;u<9;u++)u!==6&&(n(8,u,0),n(u,8,0)),u<8&&(n(e-1-u,8,0),n(8,e-1-u,0));if(t>=7)for(let u=0;u<18;u++){let p=e-11+u%3,d=u/3|0;n(p,d,0),n(d,p,0)}let a=[];for(let u=0;u<8;u++)a.push(Bs(e));let i=new Uint16Array(e*e),l=0;for(let u=e-1,p=-1,d=e-1;u>0;u-=2,p=-p)for(u===6&&(u=5);;d+=p){for(let g=0;g<2;g++){let w=u-g;if(o[d*e+w])continue;let y=d*r.words+(w>>>5);i[l++]=y<<5|w&31;for(let S=0,b=P8(w,d);b;S++,b>>=1)b&1&&(a[S].v[y]|=1<<(w&31))}if(d+p<0||d+p>=e)break}let f=new Int32Array(l>>>1);for(let u=0;u+1<l;u+=2){let p=i[u],d=i[u+1];p>>>5===d>>>5&&(p&31)===(d&31)+1&&(f[u>>>1]=p>>>5<<6|(d&31)<<1|1)}let c=a.map(u=>{let p=Bs(e);return o2(u,p),p.v});return{ver:t,tpl:r.v,pos:i.slice(0,l),pair:f,planes:a.map(u=>u.v),planesT:c,work:[Bs(e),Bs(e),Bs(e),Bs(e)]}}function I8(t,e,r,o,n=!1){(fc===void 0||fc.ver!==t)&&(fc=U8(t));let{tpl:s,pos:a,pair:i,planes:l,planesT:f,work:c}=fc,[u,p,d,g]=c;u.v.set(s);let w=Math.min(8*r.length,a.length);for(let b=0;b<w;b+=2){let A=r[b>>>3]>>>6-(b&7)&3;if(A===0)continue;let k=i[b>>>1];if(k&1)u.v[k>>>6]|=A<<(k>>>1&31);else{if(A&2){let T=a[b];u.v[T>>>5]|=1<<(T&31)}if(A&1){let T=a[b+1];u.v[T>>>5]|=1<<(T&31)}}}let y=o;if(y===void 0){o2(u,p);let b=1/0;for(let A=0;A<8;A++){let k=l[A],T=f[A];for(let O=0;O<d.v.length;O++)d.v[O]=u.v[O]^k[O],g.v[O]=p.v[O]^T[O];let E=M8(d,g,b);E<b&&(b=E,y=A)}}let S=l[y];for(let b=0;b<u.v.length;b++)u.v[b]^=S[b];return n||L8(u,t,e,y),u}var Hm=(t,e)=>{if(typeof t!="number")throw new TypeError(`"${e}" expected number, got type=${typeof t}`);if(!Number.isSafeInteger(t))throw new RangeError(`"${e}" expected safe integer, got ${t}`);return t},Q1=(t,e)=>{if(typeof t!="string")throw new TypeError(`"${e}" expected string, got type=${typeof t}`);return t};function F8(t){let e=0;for(let r=0;r<t.length;r++){let o=t.charCodeAt(r);if(o<128)e++;else if(o<2048)e+=2;else if(o<55296||o>57343)e+=3;else if(o<=56319&&r+1<t.length){let n=t.charCodeAt(r+1);n>=56320&&n<=57343?(e+=4,r++):e+=3}else e+=3}return e}function D8(t,e){let r=Bl.byte[Math.floor((t+7)/17)];return Math.min((1<<r)-1,Math.floor((dc(t,e).capacity-4-r)/8))}function N8(t){return t instanceof Uint8Array||ArrayBuffer.isView(t)&&t.constructor.name==="Uint8Array"&&"BYTES_PER_ELEMENT"in t&&t.BYTES_PER_ELEMENT===1}var H8=(t,e,r)=>t.map[e]>=0&&t.map[r]>=0&&R8(t.m,t.map[e],t.map[r])===1,n2=[10,27],s2=String.fromCharCode(n2[0]);function q8(t){let{m:e,W:r,map:o}=t,n=new Array(r),{words:s,v:a}=e;for(let i=0;i<r;i++){let l=o[i],f=new Array(r);if(l<0)for(let c=0;c<r;c++)f[c]=!1;else{let c=l*s;for(let u=0;u<r;u++){let p=o[u];f[u]=p>=0&&(a[c+(p>>>5)]>>>(p&31)&1)===1}}n[i]=f}return n}var Ol=["\u2588","\u2580","\u2584"," "],j8=(()=>{let t=[];for(let e=0;e<256;e++)t.push(Ol[e>>6]+Ol[e>>4&3]+Ol[e>>2&3]+Ol[e&3]);return t})();function $8(t){let{m:e,W:r,map:o}=t,{words:n,v:s}=e,a="";for(let i=0;i<r;i+=2){let l=o[i],f=i+1<r?o[i+1]:-2,c=l*n,u=f*n,p=0,d=0;for(let g=0;g<r;g++){let w=o[g],y=f===-2?1:0;w>=0&&(l>=0&&s[c+(w>>>5)]>>>(w&31)&1&&(y|=2),f>=0&&s[u+(w>>>5)]>>>(w&31)&1&&(y|=1)),p=p<<2|y,++d===4&&(a+=j8[p],p=0,d=0)}for(let g=0;g<d;g++)a+=Ol[p>>2*(d-1-g)&3];a+=s2}return a}function W8(t){let e=t.W,r=String.fromCharCode(n2[1]),o=r+"[0m",n="";for(let s=0;s<e;s++){for(let a=0;a<e;a++)n+=H8(t,a,s)?`${r}[40m  ${o}`:`${r}[1;47m  ${o}`;n+=s2}return n}var ei=t=>t<10?1:t<100?2:t<1e3?3:t<1e4?4:String(t).length,qm=t=>t<0?1+ei(-t):ei(t),uc;function V8(t,e){let{m:r,W:o,map:n}=t,{words:s,v:a}=r;(uc===void 0||uc.W!==o)&&(uc={W:o,cmds:new Array(4*o)});let i=uc.cmds,l=`<svg viewBox="0 0 ${o} ${o}" xmlns="http://www.w3.org/2000/svg">`,f="",c=0,u=0,p=!1;for(let d=0;d<o;d++){let g=n[d];if(g<0)continue;let w=g*s;for(let y=0;y<o;y++){let S=n[y];if(S<0||!(a[w+(S>>>5)]>>>(S&31)&1))continue;if(!e){l+=`<rect x="${y}" y="${d}" width="1" height="1" />`;continue}let b=y-c,A=d-u,k;if(p&&y>=10&&A<=1&&qm(b)+1<=ei(y)+ei(d)){let T=(2*A+1)*o+b;k=i[T],k===void 0&&(k=i[T]=`m${b} ${A}h1v1h-1Z`)}else{let T;p?T=qm(b)+qm(A)<=ei(y)+ei(d)?`m${b} ${A}`:`M${y} ${d}`:T=`M${y} ${d}`,k=`${T}h1v1${y<10?`H${y}`:"h-1"}Z`}f+=k,c=y,u=d,p=!0}}return e&&(l+=`<path d="${f}"/>`),l+"</svg>"}function e2(t){let e=t.W,r=e*e,o=126,n=Math.floor(r/o),s=r%o,a=new Uint8Array(408+n*(o+2)+2+s+4),i=0,l=y=>{a[i++]=y&255,a[i++]=y>>>8};for(let y of[71,73,70,56,55,97])a[i++]=y;l(e),l(e),a[i++]=246,i+=2,a[i++]=255,a[i++]=255,a[i++]=255,i+=381,a[i++]=44,i+=4,l(e),l(e),a[i++]=0,a[i++]=7;let{m:f,map:c}=t,{words:u,v:p}=f,d=new Uint8Array(e),g=a.length-4-r,w=-2;for(let y=0,S=g;y<e;y++,S+=e){let b=c[y];if(b!==w&&(w=b,d.fill(0),b>=0)){let A=b*u;for(let k=0;k<e;k++){let T=c[k];T>=0&&(d[k]=p[A+(T>>>5)]>>>(T&31)&1)}}a.set(d,S)}for(let y=0,S=g;y<r;y+=o,S+=o){let b=r-y<o?r-y:o;a[i++]=b+1,a[i++]=128,a.copyWithin(i,S,S+b),i+=b}return s===0&&(a[i++]=1,a[i++]=128),a[i++]=1,a[i++]=129,a[i++]=0,a[i++]=59,a}function G8(t){let e=t,r;if(typeof e.toBase64=="function")r=e.toBase64();else{let o="";for(let n=0;n<e.length;n+=8192)o+=String.fromCharCode(...e.subarray(n,n+8192));r=btoa(o)}return"data:image/gif;base64,"+r}function z8(t,e="raw",r={}){if(Q1(t,"text"),Q1(e,"output"),typeof r!="object"||r===null||Array.isArray(r))throw new TypeError(`"opts" expected object, got type=${typeof r}`);let o=r.version;o!==void 0&&(o=r2(o));let n=r.ecc!==void 0?r.ecc:"medium";p8.includes(n)||Eo(`invalid ecc=${n}`);let s=r.encoding!==void 0?r.encoding:A8(t);if(Bl[s]||Eo(`invalid encoding=${s}`),s!=="byte"){let b=s==="numeric"?10:cc.length;for(let A=0;A<t.length;A++){let k=Rl[t.charCodeAt(A)];if(!(k>=0&&k<b)){let T=String.fromCodePoint(t.codePointAt(A));Eo(`Unknown letter: "${T}". Allowed: ${cc.slice(0,b)}`)}}}r.mask!==void 0&&(Hm(r.mask,"opts.mask")<0||r.mask>7)&&Eo(`invalid mask=${r.mask}`);let a=r.textEncoder;if(s==="byte"&&a===void 0){let b=D8(o===void 0?40:o,n);(t.length>b||F8(t)>b)&&Eo("Capacity overflow")}let i=s==="byte"?(a!==void 0?a:b=>new TextEncoder().encode(b))(t):void 0;if(i!==void 0&&!N8(i))throw new TypeError(`"opts.textEncoder" expected Uint8Array, got type=${typeof i}`);let l=s==="byte"?i.length:t.length,f=s==="numeric"?Math.floor(l/3)*10+[0,4,7][l%3]:s==="alphanumeric"?Math.floor(l/2)*11+l%2*6:l*8;if(o===void 0){for(o=1;o<=40;o++){let b=Bl[s][Math.floor((o+7)/17)];if(l<1<<b&&4+b+f<=dc(o,n).capacity)break}o>40&&Eo("Capacity overflow")}else{let b=Bl[s][Math.floor((o+7)/17)];(l>=1<<b||4+b+f>dc(o,n).capacity)&&Eo("Capacity overflow")}let c=T8(o,n,t,s,i),u=I8(o,n,c,r.mask),p=r.border===void 0?2:Hm(r.border,"opts.border");if(p<=0)throw new RangeError(`invalid border=${p}`);let d=r.scale===void 0?1:Hm(r.scale,"opts.scale");if(d<=0||d>1024)throw new RangeError(`invalid scale factor: ${d}`);let g=(u.size+2*p)*d,w=e==="ascii"||e==="gif"||e==="data-url"?4096:1024;if(g>w)throw new RangeError(`invalid opts: output is ${g}x${g} (max ${w}), reduce border/scale`);let y=new Int32Array(g);for(let b=0;b<g;b++){let A=Math.floor(b/d)-p;y[b]=A>=0&&A<u.size?A:-1}let S={m:u,W:g,map:y};return e==="raw"?q8(S):e==="ascii"?$8(S):e==="term"?W8(S):e==="svg"?V8(S,r.optimize===void 0?!0:r.optimize):e==="gif"?e2(S):e==="data-url"?G8(e2(S)):Eo(`Unknown output: ${e}`)}var a2=z8;var FN=Xn(void 0);var i2=200,K8=24;var l2=({kind:t,text:e,picture:r})=>r?i2/4:t==="address"?16:e.length;function X8(t){let e=[],r=i2;for(let o of t){let{kind:n,text:s,picture:a}=o;if(r<=0)return{shown:e,isCut:!0};if(s.length>r&&!a&&n!=="number"&&n!=="address")return{shown:[...e,{kind:n,text:s.slice(0,r).replace(/\p{Cs}$/u,"")}],isCut:!0};e.push(o),r-=l2(o)}return{shown:e,isCut:!1}}function Y8(t){let e=[[]];for(let r of t)e.at(-1).push(r),r.kind==="sign"&&r.text===", "&&e.push([]);return e}function Z8({of:t}){let e=`${t.format}, ${t.width}\xA0\xD7\xA0${t.height}, ${Lu(t.bytes.length)}`;return h("span",{class:"picture",children:[h("img",{src:Kr(()=>Ku(t),[t.bytes]),alt:"A picture"}),h("small",{children:e})]})}function f2({of:t}){let e=Or(Pn)?.address_prefix??"",[r,o]=Le(!1),n=t.type==="string"&&t.plain.trim()!==""?t.plain:void 0,{shown:s,isCut:a}=X8(n?[{kind:"text",text:n}]:So(t,e)),i=s.reduce((c,u)=>c+l2(u),0)>K8,l=s.some(({picture:c})=>c),f=({kind:c,text:u,picture:p})=>p?h(Z8,{of:p}):c==="address"?h(On,{of:u}):h("bdi",{"data-kind":c,children:Ke(u)});return h("span",{class:n?"foreign":"value","data-long":i||void 0,children:[(a||l)&&r?h("bdi",{children:Ke(n??Yu(t,e))}):Y8(s).map(c=>h("span",{class:"phrase",children:c.map(f)})),(a||l)&&h("button",{type:"button",class:"inline",onClick:()=>o(!r),children:r?"show less":a?"\u2026 show all":"show bytes"})]})}function J8({description:t},e){let r=_l(t,e.method);return Ts(r&&{tuple:r.arguments.map(({type:o})=>o)},e.arguments)}function u2({of:t,to:e,description:r}){let o=h(ar,{text:Hw(r,t.method)});return h("span",{class:"call",children:[h("code",{children:e?h("a",{href:e,children:o}):o}),h(f2,{of:J8({description:r},t)})]})}function jm(t){if(!/^ff([0-9a-f]{2}){4,}$/.test(t))return;let e=Re(t);return{method:new DataView(e.buffer).getUint32(1,!0),arguments:e.subarray(5)}}var c2={name:"",text:"",state:[],methods:[]};function d2(t){let e=[...new Set(t)].sort(),r=async n=>JSON.parse((await xl("smt_getObject",{object:n})).description),{reply:o}=It(()=>Promise.all(e.map(n=>r(n).catch(()=>c2))),e.join());return n=>o?.[e.indexOf(n)]??c2}function Q8(t,e,r){let o=r?.prices&&jr(e)?e1(Uu(t),r.address_prefix):void 0;if(!(!o||Rw(r,e)!==e))return h(ke,{children:[o.goods," for ",o.holder?h(On,{of:o.holder}):"the payer"]})}function p2({hex:t,payee:e,description:r}){let[o,n]=[jm(t),Or(Pn)];return!r||!o?Q8(t,e,n)??h(ar,{text:Uu(t)}):n?h(u2,{of:o,description:r}):h("i",{class:"quiet",children:"a call"})}function m2(t){if(!(t.payer!==t.payee||t.amount!=="0"))return t.memo===""?"Cancellation":"Revocation"}function e3({id:t,direction:e,counterparty:r,collected:o,returned:n,adjusted:s,epoch:a=""},i){return o?h(ke,{children:["fees and gas of epoch ",h(qa,{of:a})]}):s?"adjusted by a restart":n?"returned":jr(e==="out"?i:r)?"by an object":h(yt,{of:t,to:"payment"})}var h2=({direction:t,counterparty:e},r)=>t==="out"?e:r;function t3({id:t,stage:e},r){return r.some(n=>n.refusal&&Iu(t)===t&&n.id===Qp(t))?h(Go,{tone:"bad",children:"refused"}):h(Go,{children:Ke(e)})}function r3({memo:t,refusal:e},r,o){return e?h("span",{class:"trouble",children:h(ar,{text:e.text?`${e.kind}: ${e.text}`:e.kind})}):t?h(p2,{hex:t,payee:r,description:o}):null}var o3=(t,e,r)=>[{name:"Payment",cell:o=>e3(o,t)},{name:"Date",cell:({time:o})=>h(Hu,{us:Date.parse(o)*1e3})},{name:"From or to",cell:({counterparty:o})=>h(On,{of:o})},{name:"Amount",align:"right",cell:({direction:o,amount:n,fee:s})=>h(ke,{children:[h("b",{children:h(Ut,{of:n,sign:n==="0"?void 0:o==="out"?"\u2212":"+"})}),s&&h("small",{class:"quiet",children:[" ","and a fee of ",h(Ut,{of:s})]})]})},{name:"Stage",cell:o=>t3(o,e)},{name:"Memo or call",wide:!0,cell:o=>{let n=h2(o,t),s=m2({...o,payer:t,payee:o.counterparty});return s?h(Go,{children:s.toLowerCase()}):r3(o,n,r(n))}}];function g2({address:t}){let{cursor:e,back:r,towards:o}=ml(t),{reply:n,error:s}=Ss("smt_getAccountHistory",{address:t,limit:20,before:e},e?void 0:2e3),a=n?.first_epoch?void 0:n?.next,i=(n?.entries??[]).filter(({memo:f})=>jm(f)).map(f=>h2(f,t)).filter(jr),l=d2(i);return h(lt,{title:"Payments",note:`Newest first.${Or(Ha)?" Open a payment to verify it.":""}`,actions:h(ks,{}),flush:!0,children:[n?h(Du,{label:"Payments",columns:o3(t,n.entries,f=>jr(f)?l(f):void 0),rows:n.entries,keyOf:({id:f,direction:c,collected:u,epoch:p})=>`${f} ${c} ${u&&p}`,empty:"None yet. A payment appears here a second or two after it is final."}):h(sr,{of:s,what:"Payments"}),h(pl,{back:r,next:o(a),children:n?.first_epoch==="1"?"Payments from before the network's restart are only in its old archive.":n?.first_epoch&&h(ke,{children:["This node keeps payments from epoch ",h(qa,{of:n.first_epoch})," on."]})})]})}var b2=3e3,x2=12,y2=120;function w2({asset:t,ask:e,number:r}){let{network:o}=it(),{decimals:n}=t,s=n===void 0?void 0:{name:"tokens",decimals:n};return h("details",{children:[h("summary",{children:"Send"}),h(Sr,{submit:({to:l="",amount:f=""})=>{let c=r??Na(f,s),u=[ue(l.trim(),o.address_prefix),c];e({network:o.hash,payee:t.address,method:Ka,arguments:Fo(u)})},children:[h(ir,{label:"To",name:"to"}),r===void 0&&h(ir,{label:s?"Amount":"Amount, in the token's smallest units",name:"amount",inputMode:"decimal"}),h("button",{children:"Continue"})]})]})}function n3({asset:t,ask:e}){let{address:r}=it(),{reply:o,error:n}=It(async()=>ym(t,r),r,b2);return o===void 0?h(sr,{of:n,what:"Your tokens"}):h(ke,{children:[h("b",{class:"figure",children:Ju(t,o)}),o>0n&&h(w2,{asset:t,ask:e})]})}function s3({asset:t,number:e}){let{reply:r,error:o}=It(async()=>Zw(t,e),String(e));if(!r)return h(sr,{of:o,what:"Its content"});let[n,s]=[zu(r),new TextDecoder().decode(r)];if(n)return h("img",{src:Ku(n),alt:`Inscription ${e}`});let a=s.includes("\uFFFD")?`0x${le(r)}`:JSON.stringify(s);return h(Ya,{text:a.slice(0,y2)+(a.length>y2?"\u2026":"")})}function a3({asset:t,ask:e}){let{address:r}=it(),{cursor:o=null,back:n,towards:s}=ml(r),a={after:o,until:null,limit:x2},i=async()=>Yw(t,r,a),{reply:l,error:f}=It(i,`${r} ${o}`,b2);return l?h(ke,{children:[l.items.length===0&&h("p",{children:"You hold none of its inscriptions."}),l.items.slice(0,x2).map(c=>h("div",{class:"inscription",children:[h("b",{children:["Inscription ",String(c)]}),h(s3,{asset:t,number:c}),h(w2,{asset:t,ask:e,number:c})]},String(c))),h(pl,{back:n,next:s(l.next??void 0)})]}):h(sr,{of:f,what:"Your inscriptions"})}function i3({address:t,ask:e}){let{network:r}=it(),{reply:o,error:n}=It(()=>Al(r,t),t),s=o?.kind==="token"?n3:a3;return h("div",{class:"holding stack",children:[o?h(Es,{of:o}):h(yt,{of:t,full:!0}),o?h(s,{asset:o,ask:e}):h(sr,{of:n,what:"This asset"}),h("button",{class:"small",onClick:()=>Xa(t,!1),children:"Take off the list"})]})}function _2({ask:t}){let{network:e}=it(),[r,o]=Le(0),n=async s=>{let a=s.asset.trim().toLowerCase();ue(a,e.address_prefix),Xa((await Al(e,a)).address,!0),o(r+1)};return h(lt,{id:"assets",title:"Tokens and inscriptions",actions:h(ks,{}),children:[to(Bn).map(s=>h(i3,{address:s,ask:t},s)),h("p",{class:"quiet",children:"The wallet shows only the assets that you add. Your recovery phrase restores what you hold, but not this list, so keep the addresses."}),h(Sr,{submit:n,children:[h(ir,{label:"Address of a token or a collection",name:"asset"}),h("button",{children:"Add"})]},r)]})}var k2=[5,19],$m=({phrase:t})=>h("ol",{class:"words",translate:!1,children:t.split(" ").map(e=>h("li",{children:e}))});function S2(){let t={type:"password",autocomplete:"new-password"};return h(ke,{children:[h("p",{class:"quiet",children:"A passphrase encrypts the wallet in this browser. You enter it for each payment."}),h(ir,{label:"New passphrase",name:"passphrase",...t}),h(ir,{label:"The same again",name:"again",...t}),h("button",{class:"primary",children:"Open the wallet"})]})}function v2(t,{passphrase:e="",again:r}){if(e.length<Lm)throw new Error(`The passphrase needs at least ${Lm} characters.`);if(e!==r)throw new Error("The two passphrases differ.");return $1(t,e)}function l3(){let[t]=Le(H1),[e,r]=Le(!1);return e?h(lt,{title:"Finish your wallet",children:h(Sr,{submit:n=>{for(let s of k2)if(n[`word${s}`].trim().toLowerCase()!==t.split(" ")[s-1])throw new Error(`That is not word ${s}. Look at the words again.`);return v2(t,n)},children:[k2.map(n=>h(ir,{label:`Word ${n} of your phrase`,name:`word${n}`})),h(S2,{}),h("button",{type:"button",onClick:()=>r(!1),children:"Show the words again"})]})}):h(lt,{title:"Write down your recovery phrase",children:[h("p",{children:"Only these words bring your wallet back if this browser loses its data. Anybody who knows them can spend your money, so never enter them on another site."}),h($m,{phrase:t}),h("button",{class:"primary",onClick:()=>r(!0),children:"I have written them down"})]})}var f3=()=>h(lt,{title:"Recover your wallet",children:h(Sr,{submit:t=>v2(q1(t.phrase),t),children:[h(_s,{label:"Recovery phrase",children:h("textarea",{name:"phrase",rows:4,required:!0,autocomplete:"off",autocapitalize:"off",spellcheck:!1})}),h(S2,{})]})});function A2({hasRequest:t}){let[e,r]=Le();return h(Vt,{title:"Wallet",subtitle:t&&"You need a wallet before you see the request.",children:[e==="create"&&h(l3,{}),e==="recover"&&h(f3,{}),e?h("button",{onClick:()=>r(void 0),children:"Back"}):h(lt,{children:[h("p",{children:"A wallet holds your money, tokens and inscriptions. No site can spend them unless you approve."}),h("button",{class:"primary",onClick:()=>r("create"),children:"Make a new wallet"}),h("button",{onClick:()=>r("recover"),children:"Enter a recovery phrase"})]}),h(Pe,{tone:"warn",children:["Whoever hosts ",h("b",{children:location.host})," could change this page and steal your key. Keep here only what you would trust them with."]})]})}function u3(){let{address:t}=it(),e=Vu(t);return h(lt,{title:"Balance",children:[h(Fw,{of:e}),Ga(e.unverified)&&h(wl,{of:e.unverified,what:"The signed state"}),e.live?h("div",{class:"figure",children:h(Iw,{of:e})}):h(sr,{of:e.error,what:"Your balance"}),h("div",{id:"address",children:h(yt,{of:t,full:!0})}),h(ec,{})]})}function Wm({ask:t,given:e}){let{network:r}=it(),[o,n]=Le(!1),s=({to:i="",amount:l="",memo:f})=>{if(o)return void(location.hash=Hr(ys(i)));let c=i.trim();ue(c,r.address_prefix);let u={payee:c,amount:Na(l,r.currency),memo:f};t(ys(Hr({...e,...u,network:r.hash})))},a=i=>n(/smt:/.test(i.target.value));return h(lt,{id:"send",title:"Send",children:h(Sr,{submit:s,children:[h(ir,{label:"Address, or a request",name:"to",defaultValue:e?.payee,onInput:a}),!o&&h(ke,{children:[h(ir,{label:`Amount in ${r.currency?.name??"base units"}`,name:"amount",inputMode:"decimal"}),h(ir,{label:"Memo, which everybody can read",name:"memo",required:!1,defaultValue:e?.memo})]}),h("button",{class:"primary",children:"Continue"})]})})}function c3(){let{network:t,address:e}=it(),[r,o]=Le(),n=Hr({network:t.hash,payee:e,amount:r}),s=`${location.origin}${location.pathname}#${n}`,a=({amount:i})=>o(i?Na(i,t.currency):void 0);return h(lt,{id:"receive",title:"Receive",children:[h("img",{class:"code",src:a2(s,"data-url",{scale:4,border:4}),alt:"A QR code of the link"}),h("p",{children:["A link to pay you ",r?Cn(r,t.currency):"any amount"," ",h(cl,{text:s,what:"the link"})]}),h(Sr,{submit:a,children:[h(ir,{label:"Amount to ask for",name:"amount",inputMode:"decimal",required:!1}),h("button",{children:"Update the code"})]})]})}function d3(){let{vault:t}=it(),[e,r]=Le();return h(lt,{id:"backup",title:"Recovery phrase",note:"It also opens this wallet on the command line.",children:[e?h(ke,{children:[h($m,{phrase:e}),h("button",{onClick:()=>r(void 0),children:"Hide the words"})]}):h(Sr,{submit:async({passphrase:n})=>r(await lc(t,n)),children:[h(Qu,{}),h("button",{children:"Show the words"})]}),h("button",{class:"danger",onClick:()=>confirm("Delete the wallet from this browser? Only its recovery phrase brings it back.")&&W1(t),children:"Delete the wallet from this browser"})]})}var p3=["Assets","Send","Receive","History","Backup"];function T2({ask:t}){let{address:e}=it(),[r,o]=Le("Assets");return h(Vt,{title:"Wallet",children:[h(u3,{}),h("nav",{class:"tabs","aria-label":"Sections",children:p3.map(n=>h("button",{"aria-current":n===r?"page":void 0,onClick:()=>o(n),children:n}))}),r==="Assets"&&h(_2,{ask:t}),r==="Send"&&h(Wm,{ask:t}),r==="Receive"&&h(c3,{}),r==="History"&&h(g2,{address:e}),r==="Backup"&&h(d3,{})]})}function E2(t){return new Promise(e=>{let r=({source:o,origin:n,data:s})=>{if(o!==t)return;removeEventListener("message",r),window.opener=null;let a=!1,i=l=>{!a&&Vm(n)&&t.postMessage(l,n),a=!0};e({origin:n,message:Object(s),reply:i})};addEventListener("message",r),t.postMessage("ready","*")})}var Vm=t=>/^https?:\/\//.test(t);var pc=new Gt(void 0),m3=0,mc=(t,e)=>pc.set({number:m3++,sender:t,message:e});function h3(){history.replaceState(null,"",location.pathname),pc.set(void 0)}var P2=t=>({kind:t,reply(){},leave:h3}),g3=t=>mc(P2("user"),{request:Hr(t)});function C2(){location.hash.startsWith("#smt:")&&mc(P2("link"),{request:location.hash})}async function x3(t,{sender:e,message:r}){if(e.origin&&!Vm(e.origin))throw new L("bad_request","the page that asks has no origin");let o=typeof r.connect=="string"?void 0:ys(typeof r.request=="string"?r.request:"");if(e.kind==="site"&&(o?.network??r.connect)!==t.hash)throw new L("wrong_network","the request is for another network");return o?r1(t,o):"connect"}function O2({network:t,children:e}){let r=to(Os);if(!r)return h(A2,{hasRequest:pc.value!==void 0});let o=ba(Re(r.publicKey),t.address_prefix);return h(dm.Provider,{value:{network:t,vault:r,address:o},children:e},o)}function Rs({children:t,leave:e}){return h(Vt,{title:"Wallet",children:[h(Pe,{tone:"bad",children:t}),e&&h("button",{onClick:e,children:"Close"})]})}var Gm=({what:t})=>h(Vt,{title:"Wallet",subtitle:`${t} \u2026`,children:h(Fu,{})});function y3(t){let e=yl(t);throw new L(ca(e)?"unproven":e.kind,e.message)}function b3({network:t,of:e}){let{sender:r}=e,{reply:o,error:n}=It(()=>x3(t,e).catch(y3),"");return wt(()=>{n&&r.reply({error:{kind:n.kind,message:n.message,signed:!1}})},[n]),n?h(Rs,{leave:r.leave,children:["Nothing was signed: ",Ke(n.message),"."]}):o===void 0?h(Gm,{what:"Checking the request"}):h(O2,{network:t,children:o==="connect"?h(G1,{sender:r}):o.request.payee?o.call||o.request.amount?h(K1,{sender:r,plan:o}):h(Vt,{title:"Choose the amount",children:[h(Wm,{given:o.request,ask:s=>mc(r,{request:Hr(s)})}),h("button",{onClick:r.leave,children:"Close"})]}):h(z1,{sender:r,plan:o})})}function w3({isForSite:t}){let{reply:e,error:r}=cm(),o=to(pc);return!e&&r?h(Rs,{children:["The network is out of reach: ",Ke(r.message),"."]}):e?h(Pn.Provider,{value:e,children:h(Ha.Provider,{value:!1,children:[o?h(b3,{network:e,of:o},o.number):t?h(Gm,{what:"Waiting for the site"}):h(O2,{network:e,children:h(T2,{ask:g3})}),h("footer",{children:[e.kind!=="value"&&h(Go,{tone:"warn",children:"Play money"})," Network"," ",h(yt,{of:e.hash})]})]})}):h(Gm,{what:"Connecting to the network"})}function _3(){if(top!==self)return h(Rs,{children:"This wallet does not run inside another page."});if(!isSecureContext)return h(Rs,{children:"This wallet runs only at an https:// address."});if(!ja("smt-genesis"))return h(Rs,{children:"This copy of the wallet names no network."});try{N1()}catch{return h(Rs,{children:"This wallet needs to store data, which this browser does not allow."})}let t=location.hash==="#site";return t&&!window.opener?h(Rs,{leave:()=>close(),children:"This window has lost its site. Close it, and try again there."}):(t?E2(window.opener).then(({origin:e,message:r,reply:o})=>mc({kind:"site",origin:e,reply:o,leave:()=>close()},r)):(window.opener=null,C2(),addEventListener("hashchange",C2)),h(w3,{isForSite:t}))}Uh(h(ww,{children:_3()}),document.body);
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
