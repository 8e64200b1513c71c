var De,vh,f_,Qo,Bc,jl,Ah,Nl,Th,Lc,Rc,Eh,si=Symbol.for("pv"),$l={},Wl=[],u_=/^m(i|n|o|s|text|space)$/,Ch=Array.isArray,Ic=Wl.slice,$n=Object.assign;function jn(e){e&&e.parentNode&&e.remove()}function Ph(e,t,r){var o,n,s,a={},i=arguments.length;for(s in t)s=="key"?o=t[s]:s=="ref"&&typeof e!="function"?n=t[s]:a[s]=t[s];return i>2&&(a.children=i>3?Ic.call(arguments,2):r),ni(e,a,o,n,null)}function ni(e,t,r,o,n){var s={type:e,props:t,key:r,ref:o,__k:null,__:null,__b:0,__e:null,__c:null,constructor:si,__v:n||++vh,__i:-1,__u:0};return!n&&De.vnode&&De.vnode(s),s}function ke(e){return e.children}function ql(e,t){this.props=e,this.context=t,this.__g=0}function Wn(e,t){if(t!=null){for(var r;t<e.__k.length;t++)if((r=e.__k[t])&&r.__e)return r.__e;if(typeof e.type!="function"||e.props.__P)return null}return e.__&&Wn(e.__,e.__i+1)}function Mc(e){(8&e.__g||(e.__g|=8,Qo.push(e),jl++))&&Bc==De.debounceRendering||((Bc=De.debounceRendering)||queueMicrotask)(Oh)}function Oh(){try{for(var e,t,r,o,n,s,a,i=1;Qo.length;)if(De.__k&&De.__k(),Qo.length>i&&Qo.sort(Ah),e=Qo.shift(),i=Qo.length,e&&8&e.__g&&(n=e.__P)&&(o=(t=e.__v).__e,s=[],a=[],(r=$n({constructor:si},t)).__v=t.__v+1,De.vnode&&De.vnode(r),Uc(n,r,t,e.__n,n.namespaceURI,32&t.__u?[o]:null,s,o||Wn(t),32&t.__u,a),r.__v=t.__v,r.__.__k[r.__i]=r,Lh(s,r,a),t.__=t.__e=null,r.__e!=o))for(;(r=r.__)&&r.__c&&!r.props.__P;)r.__e=null,r.__k.some(function(l){return l&&(r.__e=l.__e)})}finally{(jl=Qo.length)&&(Bc||queueMicrotask)(Oh)}}function Bh(e,t,r,o,n,s,a,i,l,f,u){var c,d,p,g,b,y,k,w=o.__k||Wl;for(Ch(t)||(t=[t]),l=c_(r,t,w,l,y=t.length),c=0;c<y;c++)(p=r.__k[c])!=null&&(d=~p.__i&&w[p.__i]||$l,p.__i=c,k=Uc(e,p,d,n,s,a,i,l,f,u),g=p.__e,(d.ref!=p.ref||8&d.__u)&&(d.ref&&Fc(d.ref,null,p,d),p.ref&&u.push(p.ref,p.__c||g,p)),b=b||g,!(4&p.__u)||p.__v&&l&&l==d.__e&&typeof p.type=="function"?typeof p.type=="function"&&k!==void 0?l=k:g&&(l=g.nextSibling):l=Rh(p,l,e,!d.__v),d.__&&(d.__=d.__e=null),p.__u&=-21);return r.__e=b,l}function c_(e,t,r,o,n){var s,a,i,l,f,u,c,d,p,g=r.length,b=g,y=0,k=0,w=e.__k=Array(n);for(s=0;s<n;s++)(a=t[s])!=null&&typeof a!="boolean"&&typeof a!="function"?(typeof a!="object"||a.constructor===String?a=w[s]=ni(null,a):Ch(a)?a=w[s]=ni(ke,{children:a}):a.constructor===si&&a.__b?a=w[s]=ni(a.type,a.props,a.key,a.ref,a.__v):w[s]=a,l=s+y,a.__=e,a.__b=e.__b+1,i=null,~(f=a.__i=d_(a,r,l,b))&&(b--,(i=r[f])&&(i.__u|=2)),i&&i.__v?(a.__u|=16,f==l-1?y--:f==l+1?y++:f!=l&&(f>l?y--:y++,k=1)):(~f||(n>g?y--:n<g&&y++),typeof a.type!="function"&&(a.__u|=4))):w[s]=null;if(k){for(u=[],c=[],s=0;s<n;s++)if((a=w[s])&&16&a.__u){for(y=0,d=u.length;y<d;)u[p=y+d>>1]<a.__i?y=p+1:d=p;u[y]=a.__i,c[s]=y+1}for(y=u.length;s--;)c[s]&&(c[s]==y?y--:w[s].__u|=4)}if(b)for(s=0;s<g;s++)!(i=r[s])||2&i.__u||(i.__e==o&&(o=Wn(i)),Dc(i,i));return o}function Rh(e,t,r,o){var n,s,a,i,l;if(typeof e.type=="function"){if(e.props.__P)return t;if(n=e.__k)for(s=0;s<n.length;s++)(a=n[s])&&(a.__=e,t=Rh(a,t,r,!1));return t}for(t&&!t.parentNode&&(t=Wn(e))&&!t.parentNode&&(t=null),i=e.__e,l=t;l&&l.nodeType==8;)l=l.nextSibling;for(i!=l&&(!o&&r.moveBefore&&i.parentNode?r.moveBefore(i,t):r.insertBefore(i,t||null)),t=i;(t=t&&t.nextSibling)&&t.nodeType==8&&!t.data.startsWith("$s"););return t}function d_(e,t,r,o){var n,s=e.key,a=e.type,i=t[r],l=i&&!(2&i.__u);if(i===null&&s==null||l&&s==i.key&&a==i.type)return r;if(o>(l?1:0)){for(n=r-1;n>=0;n--)if((i=t[n])&&!(2&i.__u)&&s==i.key&&a==i.type)return n;for(n=r+1;n<t.length;n++)if((i=t[n])&&!(2&i.__u)&&s==i.key&&a==i.type)return n}return-1}function Sh(e,t,r){r==null&&(r=""),t[0]=="-"?e.setProperty(t,r):e[t]=r}function Dl(e,t,r,o,n){var s,a;if(t=="style")if(typeof r=="string")e.style.cssText=r;else{if(typeof o=="string"&&(e.style.cssText=o=""),o)for(t in o)r&&t in r||Sh(e.style,t);if(r)for(t in r)o&&r[t]===o[t]||Sh(e.style,t,r[t])}else if(t[0]=="o"&&t[1]=="n")typeof r!="function"&&(r=null),(e.__e||(e.__e={}))[t]=r,r&&typeof o=="function"||(a=Rc[t]||(Rc[t]=p_(t)),(e.__a||(e.__a={}))[t]=Lc,s=t!=(t=t.replace(Th,"$1")),(t=t.slice(2))[0]<"a"&&(t=t.toLowerCase()),r?e.addEventListener(t,a,s):e.removeEventListener(t,a,s));else{if(n=="http://www.w3.org/2000/svg")t=t.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(t!="width"&&t!="height"&&t!="href"&&t!="list"&&t!="form"&&t!="tabIndex"&&t!="download"&&t!="rowSpan"&&t!="colSpan"&&t!="role"&&t!="popover"&&t in e)try{return void(e[t]=r??"")}catch{}if(typeof r=="function")return;r==null||r===!1&&t[4]!="-"?e.removeAttribute(t):e.setAttribute(t,t=="popover"&&r==1?"":r)}}function p_(e){return function(t){var r=this.__e;if(r){if(r=r[e],t[Nl]==null)t[Nl]=Lc++;else if(t[Nl]<this.__a[e])return;return r(De.event?De.event(t):t)}}}function Uc(e,t,r,o,n,s,a,i,l,f){var u,c,d,p,g,b,y,k,w,v,_,T,E,R,B,$,F,L,W=t.type;if(t.constructor!==si)return null;128&r.__u&&(l=32&r.__u,u=r.__c.__z)&&(t.__u|=l,c=s=[],u.nodeType==8?i=Hl(u,s):s.push(u),i=s[0]||i),(u=De.__b)&&u(t);e:if(typeof W=="function"){d=a.length;try{if(k=t.props,w=(u=W.prototype)&&u.render,v=(u=W.contextType)&&o[u.__c],_=u?v?v.props.value:u.__:o,(p=r.__c)?(t.__c=p,2&p.__g&&(p.__g|=1)):(w?t.__c=p=new W(k,_):(t.__c=p=new ql(k,_),p.constructor=W,p.render=h_),v&&v.sub(p),p.state||(p.state={}),p.__n=o,p.__g|=8,p.__h=[],p.__k=[]),w&&(p.__s||(p.__s=p.state),W.getDerivedStateFromProps&&(p.__s==p.state&&(p.__s=$n({},p.__s)),$n(p.__s,W.getDerivedStateFromProps(k,p.__s)))),g=p.props,b=p.state,p.__v=t,r.__c){if(k!==g&&w&&!W.getDerivedStateFromProps&&p.componentWillReceiveProps&&p.componentWillReceiveProps(k,_),t.__v==r.__v&&!(8&p.__g)||!(4&p.__g)&&p.shouldComponentUpdate&&p.shouldComponentUpdate(k,p.__s,_)===!1){t.__v!=r.__v&&(p.props=k,p.state=p.__s,p.__g&=-9),t.__e=r.__e,t.__k=r.__k,t.__k.some(function(D){D&&(D.__=t)}),Wl.push.apply(p.__h,p.__k),p.__k=[],p.__h.length&&a.push(p),i=Wn(r);break e}p.componentWillUpdate&&p.componentWillUpdate(k,p.__s,_),w&&p.componentDidUpdate&&p.__h.push(function(){p.componentDidUpdate(g,b,y)})}else w&&!W.getDerivedStateFromProps&&p.componentWillMount&&p.componentWillMount(),w&&p.componentDidMount&&p.__h.push(p.componentDidMount);p.context=_,p.props=k,p.__P=e,p.__g&=-5,T=De.__r,E=w?1:25;do p.__g&=-9,T&&T(t),u=p.render(p.props,p.state=p.__s,p.context);while(8&p.__g&&--E);w&&(Wl.push.apply(p.__h,p.__k),p.__k=[]),p.state=p.__s,p.getChildContext&&(o=$n({},o,p.getChildContext())),w&&r.__c&&p.getSnapshotBeforeUpdate&&(y=p.getSnapshotBeforeUpdate(g,b)),R=u&&u.type===ke&&u.key==null?u.props.children:u,k.__P&&(u=i,n=(e=k.__P).namespaceURI,l=s=null,r.props&&r.props.__P!=e&&(r.__k.some(function(D){D&&Dc(D,D)}),r.__k=null),i=r.__k&&Wn(r,0)),i=Bh(e,R,t,r,o,n,s,a,i,l,f),k.__P&&(t.__e=null,i=u),t.__u&=-161,c&&c.some(jn),p.__h.length&&a.push(p),1&p.__g&&(p.__g&=-4)}catch(D){if(a.length=d,t.__v=null,l||s)if(D&&D.then){if(t.__u|=128|l,s){for(~(F=s.indexOf(i||void 0))||(F=s.length);(L=s[F-1])&&L.nodeType==8;)F--;for(;F<s.length;F++)if(L=s[F])if(s[F]=null,B){if(L==$)break}else{if(L.nodeType!=8)break;L.data.startsWith("$s")&&($=Hl(B=L))}}if(!B){for(;i&&i.nodeType==8&&i.nextSibling;)i=i.nextSibling;B=i}(u=Hl(B=t.__c.__z||(t.__c.__z=B)))?(t.__e=B,i=u):t.__e=i,i=i&&i.nextSibling}else s&&s.some(jn);else t.__e=r.__e;t.__k||(t.__k=r.__k||[]),t.__k.some(function(H){H&&(H.__=t)}),D&&D.then||Mh(t),(u=r.__c)&&u.__v!=t&&((t.__c=u).__v=t),De.__e(D,t,r)}}else i=t.__e=m_(r.__e,t,r,o,n,s,a,l,f,e);return(u=De.diffed)&&u(t),i}function Hl(e,t){if(e&&e.nodeType==8&&e.data.startsWith("$s"))for(var r=1;e=e.nextSibling;){if(e.nodeType==8){if(e.data.startsWith("$s"))r++;else if(e.data.startsWith("/$s")&&!--r)return e}t&&t.push(e)}}function Mh(e){e&&(e.__c&&(e.__c.__g|=4),e.__k&&e.__k.some(Mh))}function Lh(e,t,r){for(var o=0;o<r.length;)Fc(r[o++],r[o++],r[o++]);De.__c&&De.__c(t,e),e.some(function(n){try{e=n.__h,n.__h=[],e.some(function(s){s.call(n)})}catch(s){De.__e(s,n.__v)}})}function m_(e,t,r,o,n,s,a,i,l,f){var u,c,d,p,g,b,y,k,w=r.props||$l,v=t.props,_=t.type;if(_=="svg"?n="http://www.w3.org/2000/svg":_=="math"?n="http://www.w3.org/1998/Math/MathML":n||(n="http://www.w3.org/1999/xhtml"),s){for(u=0;u<s.length;u++)if((g=s[u])&&(_?g.localName==_:g.nodeType==3)){e=g,s[u]=null;break}}if(!e){if(k=f.ownerDocument||document,!_)return k.createTextNode(v);e=k.createElementNS(n,_,v.is?v:f),i&&(De.__m&&De.__m(t,s),i=!1),s=null}if(_){if(f=_=="template"&&e.content||e,s=_=="textarea"&&v.defaultValue!=null?null:s&&Ic.call(f.childNodes),!i&&s)for(w={},u=0;u<e.attributes.length;u++)w[(g=e.attributes[u]).name]=g.value;for(u in w)g=w[u],u=="dangerouslySetInnerHTML"?d=g:u=="children"||u in v||u=="value"&&"defaultValue"in v||u=="checked"&&"defaultChecked"in v||Dl(e,u,null,g,n);for(u in v)g=v[u],u=="children"?p=g:u=="dangerouslySetInnerHTML"?c=g:u=="value"?b=g:u=="checked"?y=g:i&&typeof g!="function"||w[u]===g||Dl(e,u,g,w[u],n);c?(i||d&&(c.__html==d.__html||c.__html==e.innerHTML)||(e.innerHTML=c.__html),t.__k=[]):(d&&(e.textContent=""),(_=="foreignObject"||n=="http://www.w3.org/1998/Math/MathML"&&u_.test(_))&&(n="http://www.w3.org/1999/xhtml"),Bh(f,p,t,r,o,n,s,a,s?s[0]:r.__k&&Wn(r,0),i,l),s&&s.some(jn)),i&&_!="textarea"||(u="value",_=="progress"&&b==null?e.removeAttribute(u):b==null||b===e[u]&&(_!="progress"||b)||Dl(e,u,b,w[u],n),u="checked",y!=null&&y!=e[u]&&Dl(e,u,y,w[u],n))}else w===v||i&&e.data==v||(e.data=v);return e}function Fc(e,t,r,o){try{typeof e=="function"?t?t.__x=e(t)||1:o&&(o=o.__c||o.__e)&&(t=o.__x)&&(o.__x=null,typeof t=="function"?t():e(null)):e.current=t}catch(n){De.__e(n,r)}}function Dc(e,t,r){var o,n,s,a;if(De.unmount&&De.unmount(e),!(o=e.ref)||o.current&&o.current!=e.__e||Fc(o,null,t,e),o=e.__c){if(o.componentWillUnmount)try{o.componentWillUnmount()}catch(i){De.__e(i,t)}o.__P=o.__n=null}if(o=e.__k)for(a=0;a<o.length;a++)o[a]&&Dc(o[a],t,typeof e.type!="function"||r&&!e.props.__P);r||((o=e.__c)&&(o=o.__z)&&(n=Hl(o,s=[]))&&(o==e.__e&&s.some(jn),jn(n),jn(o)),jn(e.__e)),e.__e=e.__c=e.__=null}function h_(e,t,r){return this.constructor(e,r)}function Ih(e,t){var r,o,n,s;De.__&&De.__(e,t),t.nodeType==9&&(t=t.documentElement),o=(r=e&&32&e.__u)?null:t.__k,t.__k=ni(ke,{children:[e]}),n=[],s=[],Uc(t,t.__k,o||$l,$l,t.namespaceURI,o?null:t.firstChild?Ic.call(t.childNodes):null,n,o?o.__e:t.firstChild,r,s),Lh(n,t.__k,s),t.__k.props.children=null}function Vn(e){function t(r){var o,n;return this.getChildContext||(o=new Set,(n={})[t.__c]=this,this.getChildContext=function(){return n},this.shouldComponentUpdate=function(s){this.props.value!=s.value&&o.forEach(function(a){a.__g|=4,Mc(a)})},this.sub=function(s){o.add(s);var a=s.componentWillUnmount;s.componentWillUnmount=function(){o.delete(s),a&&a.call(s)}}),r.children}return t.__c="__cC"+Eh++,t.__=e,t.Provider=(t.Consumer=function(r,o){return r.children(o)}).contextType=t,t}De={__e:function(e,t,r,o){for(var n,s,a;t=t.__;)if((n=t.__c)&&(t=n.__v)&&!(1&n.__g)){n.__g|=4;try{if((a=(s=n.constructor)&&s.getDerivedStateFromError)&&n.setState(s.getDerivedStateFromError(e)),n.componentDidCatch&&(n.componentDidCatch(e,o||{}),a=1),a&&8&n.__g)return void(n.__g|=2)}catch(i){e=i}}throw jl=0,e}},vh=0,f_=function(e){return e!=null&&e.constructor===si},ql.prototype.setState=function(e,t){var r=this.__s;r&&r!=this.state||(r=this.__s=$n({},this.state)),typeof e=="function"&&(e=e($n({},r),this.props)),e&&($n(r,e),this.__v&&(t&&this.__k.push(t),Mc(this)))},ql.prototype.forceUpdate=function(e){this.__v&&(this.__g|=4,e&&this.__h.push(e),Mc(this))},ql.prototype.render=ke,Qo=[],jl=0,Ah=function(e,t){return e.__v.__b-t.__v.__b},Nl=Symbol(),Th=/(PointerCapture)$|Capture$/i,Lc=0,Rc={},Eh=0;var $h,Nt,Uh,Nc=Object.is,Vl=0,Wh=[],zl=[],Mt=De,Fh=Mt.__r,Dh=Mt.diffed,Nh=Mt.__c,qh=Mt.unmount;function zs(e){var t=$h++;Mt.__h&&Mt.__h(Nt,t,Vl||e),Vl=0;var r=Nt.__H||(Nt.__H={__:[],__h:[]});return r.__[t]||(r.__[t]={})}function Le(e){return Vl=1,g_(Kh,e)}function g_(e,t,r){var o,n=zs(2);return n.t=e,n.__c||(n.__=[r?r(t):Kh(void 0,t),function(s){var a=(n.__N||n.__)[0],i=n.t(a,s);Nc(a,i)||(n.__N=[i,n.__[1]],n.__c.setState({}))}],n.__c=Nt,Nt.__f||(Nt.__f=!0,Nt.shouldComponentUpdate=(o=Nt.shouldComponentUpdate,function(s,a,i){var l=this.__H;if(!l)return!0;var f=!1,u=this.props!=s;if(l.__.some(function(d){d.__N&&(f=!0,Nc(d.__[0],d.__N[0])||(u=!0))}),o){var c=o.call(this,s,a,i);return f?c||u:c}return!f||u}))),n.__}function bt(e,t){var r=zs(3);!Mt.__s&&Hc(r.__H,t)&&(r.__P=!0,r.__=e,r.u=t,Nt.__H.__h.push(r))}function Vh(e,t){var r=zs(4);!Mt.__s&&Hc(r.__H,t)&&(r.__P=!1,r.__=e,r.u=t,Nt.__h.push(r))}function Co(e){return Vl=5,Xr(function(){return{current:e}},[])}function Xr(e,t){var r=zs(7);return Hc(r.__H,t)&&(r.__=e(),r.__H=t),r.__}function Rr(e){var t=Nt.context[e.__c],r=zs(9);return r.c=e,t?(r.__==null&&(r.__=!0,t.sub(Nt)),t.props.value):e.__}function zh(e){var t=zs(10),r=Le();return t.__=e,Nt.componentDidCatch||(Nt.componentDidCatch=function(o,n){t.__&&t.__(o,n),r[1](o)}),[r[0],function(){return r[1]()}]}function Gh(e){for(var t,r=[],o=function(){try{ai(t)}catch(n){e?Mt.__e(n,{__:(t=t.__P)&&t.__v}):(t.__c=function(){throw n},r.push(t))}};t=zl.shift();)o();zl=r}function x_(){var e;do for(Gh(1);e=Wh.shift();){var t=e.__H;if(e.__P&&t)try{t.__h.some(ai),t.__h.some(qc),t.__h=[]}catch(r){t.__h=[],Mt.__e(r,e.__v)}}while(zl.length)}Mt.__k=Gh,Mt.__r=function(e){Fh&&Fh(e);var t=e.__c,r=t.__H;r&&(Nt==t?t.__h=[]:(r.__h.some(ai),r.__h.some(qc)),r.__h=[],r.__.some(function(o){o.__N&&(o.__=o.__N),o.u=o.__N=void 0})),Nt=t,$h=0},Mt.diffed=function(e){Dh&&Dh(e);var t=e.__c;t&&t.__H&&(t.__H.__h.length&&jh(Wh.push(t)),t.__H.__.some(function(r){r.u&&(r.__H=r.u)})),Nt=null},Mt.__c=function(e,t){t.some(function(r){try{r.__h.some(ai),r.__h=r.__h.filter(function(o){return!o.__||qc(o)})}catch(o){r.__h=[function(){throw o}]}}),Nh&&Nh(e,t)},Mt.unmount=function(e){qh&&qh(e);var t,r,o=e.__c;o&&o.__H&&(o.__H.__.some(function(n){try{if(n.__P&&n.__c){if(r===void 0){for(r=e.__;r&&(!r.__c||!r.__c.__P);)r=r.__;r=r&&r.__c}n.__P=r,jh(zl.push(n))}else ai(n)}catch(s){t=s}}),o.__H=void 0,t&&Mt.__e(t,o.__v))};var Hh=typeof requestAnimationFrame=="function";function y_(e){var t=function(){clearTimeout(r),Hh&&cancelAnimationFrame(o),setTimeout(e)},r=setTimeout(t,35),o=Hh&&requestAnimationFrame(t)}function jh(e){e!=1&&Uh==Mt.requestAnimationFrame||((Uh=Mt.requestAnimationFrame)||y_)(x_)}function ai(e){var t=e.__c;typeof t=="function"&&(e.__c=void 0,t())}function qc(e){e.__c=e.__()}function Hc(e,t){return!e||e.length!=t.length||t.some(function(r,o){return!Nc(r,e[o])})}function Kh(e,t){return typeof t=="function"?t(e):t}var w_="uplot",b_="u-hz",__="u-vt",k_="u-title",S_="u-wrap",v_="u-under",A_="u-over",T_="u-axis",Kn="u-off",E_="u-select",C_="u-cursor-x",P_="u-cursor-y",O_="u-cursor-pt",B_="u-legend",R_="u-live",M_="u-inline",L_="u-series",I_="u-marker",Xh="u-label",U_="u-value",li="width",fi="height";var Yh="bottom",Gs="left",jc="right",sd="#000",Zh=sd+"0",$c="mousemove",Jh="mousedown",Wc="mouseup",Qh="mouseenter",e0="mouseleave",t0="dblclick",F_="resize",D_="scroll",r0="change",Zl="dppxchange",ad="--",ea=typeof window<"u",Xc=ea?document:null,Xs=ea?window:null,N_=ea?navigator:null,Ne,Gl;function Yc(){let e=devicePixelRatio;Ne!=e&&(Ne=e,Gl&&Jc(r0,Gl,Yc),Gl=matchMedia(`(min-resolution: ${Ne-.001}dppx) and (max-resolution: ${Ne+.001}dppx)`),Xn(r0,Gl,Yc),Xs.dispatchEvent(new CustomEvent(Zl)))}function mr(e,t){if(t!=null){let r=e.classList;!r.contains(t)&&r.add(t)}}function Zc(e,t){let r=e.classList;r.contains(t)&&r.remove(t)}function rt(e,t,r){e.style[t]=r+"px"}function Yr(e,t,r,o){let n=Xc.createElement(e);return t!=null&&mr(n,t),r?.insertBefore(n,o),n}function Mr(e,t){return Yr("div",e,t)}var o0=new WeakMap;function uo(e,t,r,o,n){let s="translate("+t+"px,"+r+"px)",a=o0.get(e);s!=a&&(e.style.transform=s,o0.set(e,s),t<0||r<0||t>o||r>n?mr(e,Kn):Zc(e,Kn))}var n0=new WeakMap;function s0(e,t,r){let o=t+r,n=n0.get(e);o!=n&&(n0.set(e,o),e.style.background=t,e.style.borderColor=r)}var a0=new WeakMap;function i0(e,t,r,o){let n=t+""+r,s=a0.get(e);n!=s&&(a0.set(e,n),e.style.height=r+"px",e.style.width=t+"px",e.style.marginLeft=o?-t/2+"px":0,e.style.marginTop=o?-r/2+"px":0)}var id={passive:!0},q_={...id,capture:!0};function Xn(e,t,r,o){t.addEventListener(e,r,o?q_:id)}function Jc(e,t,r,o){t.removeEventListener(e,r,id)}ea&&Yc();function Zr(e,t,r,o){let n;r=r||0,o=o||t.length-1;let s=o<=2147483647;for(;o-r>1;)n=s?r+o>>1:hr((r+o)/2),t[n]<e?r=n:o=n;return e-t[r]<=t[o]-e?r:o}function I0(e){return(r,o,n)=>{let s=-1,a=-1;for(let i=o;i<=n;i++)if(e(r[i])){s=i;break}for(let i=n;i>=o;i--)if(e(r[i])){a=i;break}return[s,a]}}var U0=e=>e!=null,F0=e=>e!=null&&e>0,ef=I0(U0),H_=I0(F0);function j_(e,t,r,o=0,n=!1){let s=n?H_:ef,a=n?F0:U0;[t,r]=s(e,t,r);let i=e[t],l=e[t];if(t>-1)if(o==1)i=e[t],l=e[r];else if(o==-1)i=e[r],l=e[t];else for(let f=t;f<=r;f++){let u=e[f];a(u)&&(u<i?i=u:u>l&&(l=u))}return[i??Xe,l??-Xe]}function tf(e,t,r,o){let n=u0(e),s=u0(t);e==t&&(n==-1?(e*=r,t/=r):(e/=r,t*=r));let a=r==10?Po:D0,i=n==1?hr:Lr,l=s==1?Lr:hr,f=i(a(kt(e))),u=l(a(kt(t))),c=Ys(r,f),d=Ys(r,u);return r==10&&(f<0&&(c=Ye(c,-f)),u<0&&(d=Ye(d,-u))),o||r==2?(e=c*n,t=d*s):(e=j0(e,c),t=rf(t,d)),[e,t]}function ld(e,t,r,o){let n=tf(e,t,r,o);return e==0&&(n[0]=0),t==0&&(n[1]=0),n}var fd=.1,l0={mode:3,pad:fd},ci={pad:0,soft:null,mode:0},$_={min:ci,max:ci};function Jl(e,t,r,o){return of(r)?f0(e,t,r):(ci.pad=r,ci.soft=o?0:null,ci.mode=o?3:0,f0(e,t,$_))}function Ie(e,t){return e??t}function W_(e,t,r){for(t=Ie(t,0),r=Ie(r,e.length-1);t<=r;){if(e[t]!=null)return!0;t++}return!1}function f0(e,t,r){let o=r.min,n=r.max,s=Ie(o.pad,0),a=Ie(n.pad,0),i=Ie(o.hard,-Xe),l=Ie(n.hard,Xe),f=Ie(o.soft,Xe),u=Ie(n.soft,-Xe),c=Ie(o.mode,0),d=Ie(n.mode,0),p=t-e,g=Po(p),b=Zt(kt(e),kt(t)),y=Po(b),k=kt(y-g);(p<1e-24||k>10)&&(p=0,(e==0||t==0)&&(p=1e-24,c==2&&f!=Xe&&(s=0),d==2&&u!=-Xe&&(a=0)));let w=p||b||1e3,v=Po(w),_=Ys(10,hr(v)),T=w*(p==0?e==0?.1:1:s),E=Ye(j0(e-T,_/10),24),R=e>=f&&(c==1||c==3&&E<=f||c==2&&E>=f)?f:Xe,B=Zt(i,E<R&&e>=R?R:Jr(R,E)),$=w*(p==0?t==0?.1:1:a),F=Ye(rf(t+$,_/10),24),L=t<=u&&(d==1||d==3&&F>=u||d==2&&F<=u)?u:-Xe,W=Jr(l,F>L&&t<=L?L:Zt(L,F));return B==W&&B==0&&(W=100),[B,W]}var V_=new Intl.NumberFormat(ea?N_.language:"en-US"),ud=e=>V_.format(e),gr=Math,Yl=gr.PI,kt=gr.abs,hr=gr.floor,_t=gr.round,Lr=gr.ceil,Jr=gr.min,Zt=gr.max,Ys=gr.pow,u0=gr.sign,Po=gr.log10,D0=gr.log2,z_=(e,t=1)=>gr.sinh(e)*t,Vc=(e,t=1)=>gr.asinh(e/t),Xe=1/0;function c0(e){return(Po((e^e>>31)-(e>>31))|0)+1}function Qc(e,t,r){return Jr(Zt(e,t),r)}function N0(e){return typeof e=="function"}function Ce(e){return N0(e)?e:()=>e}var G_=()=>{},q0=e=>e,H0=(e,t)=>t,K_=e=>null,d0=e=>!0,p0=(e,t)=>e==t,X_=/\.\d*?(?=9{6,}|0{6,})/gm,Yn=e=>{if(W0(e)||tn.has(e))return e;let t=`${e}`,r=t.match(X_);if(r==null)return e;let o=r[0].length-1;if(t.indexOf("e-")!=-1){let[n,s]=t.split("e");return+`${Yn(n)}e${s}`}return Ye(e,o)};function zn(e,t){return Yn(Ye(Yn(e/t))*t)}function rf(e,t){return Yn(Lr(Yn(e/t))*t)}function j0(e,t){return Yn(hr(Yn(e/t))*t)}function Ye(e,t=0){if(W0(e))return e;let r=10**t,o=e*r*(1+Number.EPSILON);return _t(o)/r}var tn=new Map;function $0(e){return((""+e).split(".")[1]||"").length}function pi(e,t,r,o){let n=[],s=o.map($0);for(let a=t;a<r;a++){let i=kt(a),l=Ye(Ys(e,a),i);for(let f=0;f<o.length;f++){let u=e==10?+`${o[f]}e${a}`:o[f]*l,c=(a>=0?0:i)+(a>=s[f]?0:s[f]),d=e==10?u:Ye(u,c);n.push(d),tn.set(d,c)}}return n}var di={},cd=[],Zs=[null,null],en=Array.isArray,W0=Number.isInteger,Y_=e=>e===void 0;function m0(e){return typeof e=="string"}function of(e){let t=!1;if(e!=null){let r=e.constructor;t=r==null||r==Object}return t}function Z_(e){return e!=null&&typeof e=="object"}var J_=Object.getPrototypeOf(Uint8Array),V0="__proto__";function Js(e,t=of){let r;if(en(e)){let o=e.find(n=>n!=null);if(en(o)||t(o)){r=Array(e.length);for(let n=0;n<e.length;n++)r[n]=Js(e[n],t)}else r=e.slice()}else if(e instanceof J_)r=e.slice();else if(t(e)){r={};for(let o in e)o!=V0&&(r[o]=Js(e[o],t))}else r=e;return r}function ht(e){let t=arguments;for(let r=1;r<t.length;r++){let o=t[r];for(let n in o)n!=V0&&(of(e[n])?ht(e[n],Js(o[n])):e[n]=Js(o[n]))}return e}var Q_=0,ek=1,tk=2;function rk(e,t,r){for(let o=0,n,s=-1;o<t.length;o++){let a=t[o];if(a>s){for(n=a-1;n>=0&&e[n]==null;)e[n--]=null;for(n=a+1;n<r&&e[n]==null;)e[s=n++]=null}}}function ok(e,t){if(ak(e)){let a=e[0].slice();for(let i=1;i<e.length;i++)a.push(...e[i].slice(1));return ik(a[0])||(a=sk(a)),a}let r=new Set;for(let a=0;a<e.length;a++){let l=e[a][0],f=l.length;for(let u=0;u<f;u++)r.add(l[u])}let o=[Array.from(r).sort((a,i)=>a-i)],n=o[0].length,s=new Map;for(let a=0;a<n;a++)s.set(o[0][a],a);for(let a=0;a<e.length;a++){let i=e[a],l=i[0];for(let f=1;f<i.length;f++){let u=i[f],c=Array(n).fill(void 0),d=t?t[a][f]:ek,p=[];for(let g=0;g<u.length;g++){let b=u[g],y=s.get(l[g]);b===null?d!=Q_&&(c[y]=b,d==tk&&p.push(y)):c[y]=b}rk(c,p,n),o.push(c)}}return o}var nk=typeof queueMicrotask>"u"?e=>Promise.resolve().then(e):queueMicrotask;function sk(e){let t=e[0],r=t.length,o=Array(r);for(let s=0;s<o.length;s++)o[s]=s;o.sort((s,a)=>t[s]-t[a]);let n=[];for(let s=0;s<e.length;s++){let a=e[s],i=Array(r);for(let l=0;l<r;l++)i[l]=a[o[l]];n.push(i)}return n}function ak(e){let t=e[0][0],r=t.length;for(let o=1;o<e.length;o++){let n=e[o][0];if(n.length!=r)return!1;if(n!=t){for(let s=0;s<r;s++)if(n[s]!=t[s])return!1}}return!0}function ik(e,t=100){let r=e.length;if(r<=1)return!0;let o=0,n=r-1;for(;o<=n&&e[o]==null;)o++;for(;n>=o&&e[n]==null;)n--;if(n<=o)return!0;let s=Zt(1,hr((n-o+1)/t));for(let a=e[o],i=o+s;i<=n;i+=s){let l=e[i];if(l!=null){if(l<=a)return!1;a=l}}return!0}var z0=["January","February","March","April","May","June","July","August","September","October","November","December"],G0=["Sunday","Monday","Tuesday","Wednesday","Thursday","Friday","Saturday"];function K0(e){return e.slice(0,3)}var lk=G0.map(K0),fk=z0.map(K0),uk={MMMM:z0,MMM:fk,WWWW:G0,WWW:lk};function ii(e){return(e<10?"0":"")+e}function ck(e){return(e<10?"00":e<100?"0":"")+e}var dk={YYYY:e=>e.getFullYear(),YY:e=>(e.getFullYear()+"").slice(2),MMMM:(e,t)=>t.MMMM[e.getMonth()],MMM:(e,t)=>t.MMM[e.getMonth()],MM:e=>ii(e.getMonth()+1),M:e=>e.getMonth()+1,DD:e=>ii(e.getDate()),D:e=>e.getDate(),WWWW:(e,t)=>t.WWWW[e.getDay()],WWW:(e,t)=>t.WWW[e.getDay()],HH:e=>ii(e.getHours()),H:e=>e.getHours(),h:e=>{let t=e.getHours();return t==0?12:t>12?t-12:t},AA:e=>e.getHours()>=12?"PM":"AM",aa:e=>e.getHours()>=12?"pm":"am",a:e=>e.getHours()>=12?"p":"a",mm:e=>ii(e.getMinutes()),m:e=>e.getMinutes(),ss:e=>ii(e.getSeconds()),s:e=>e.getSeconds(),fff:e=>ck(e.getMilliseconds())};function dd(e,t){t=t||uk;let r=[],o=/\{([a-z]+)\}|[^{]+/gi,n;for(;n=o.exec(e);)r.push(n[0][0]=="{"?dk[n[1]]:n[0]);return s=>{let a="";for(let i=0;i<r.length;i++)a+=typeof r[i]=="string"?r[i]:r[i](s,t);return a}}var pk=new Intl.DateTimeFormat().resolvedOptions().timeZone;function mk(e,t){let r;return t=="UTC"||t=="Etc/UTC"?r=new Date(+e+e.getTimezoneOffset()*6e4):t==pk?r=e:(r=new Date(e.toLocaleString("en-US",{timeZone:t})),r.setMilliseconds(e.getMilliseconds())),r}var X0=e=>e%1==0,Ql=[1,2,2.5,5],hk=pi(10,-32,0,Ql),Y0=pi(10,0,32,Ql),gk=Y0.filter(X0),Gn=hk.concat(Y0),pd=`
`,Z0="{YYYY}",h0=pd+Z0,J0="{M}/{D}",ui=pd+J0,Kl=ui+"/{YY}",Q0="{aa}",xk="{h}:{mm}",Ks=xk+Q0,g0=pd+Ks,x0=":{ss}",je=null;function eg(e){let t=e*1e3,r=t*60,o=r*60,n=o*24,s=n*30,a=n*365,l=(e==1?pi(10,0,3,Ql).filter(X0):pi(10,-3,0,Ql)).concat([t,t*5,t*10,t*15,t*30,r,r*5,r*10,r*15,r*30,o,o*2,o*3,o*4,o*6,o*8,o*12,n,n*2,n*3,n*4,n*5,n*6,n*7,n*8,n*9,n*10,n*15,s,s*2,s*3,s*4,s*6,a,a*2,a*5,a*10,a*25,a*50,a*100]),f=[[a,Z0,je,je,je,je,je,je,1],[n*28,"{MMM}",h0,je,je,je,je,je,1],[n,J0,h0,je,je,je,je,je,1],[o,"{h}"+Q0,Kl,je,ui,je,je,je,1],[r,Ks,Kl,je,ui,je,je,je,1],[t,x0,Kl+" "+Ks,je,ui+" "+Ks,je,g0,je,1],[e,x0+".{fff}",Kl+" "+Ks,je,ui+" "+Ks,je,g0,je,1]];function u(c){return(d,p,g,b,y,k)=>{let w=[],v=y>=a,_=y>=s&&y<a,T=c(g),E=Ye(T*e,3),R=zc(T.getFullYear(),v?0:T.getMonth(),_||v?1:T.getDate()),B=Ye(R*e,3);if(_||v){let $=_?y/s:0,F=v?y/a:0,L=E==B?E:Ye(zc(R.getFullYear()+F,R.getMonth()+$,1)*e,3),W=new Date(_t(L/e)),D=W.getFullYear(),H=W.getMonth();for(let G=0;L<=b;G++){let j=zc(D+F*G,H+$*G,1),N=j-c(Ye(j*e,3));L=Ye((+j+N)*e,3),L<=b&&w.push(L)}}else{let $=y>=n?n:y,F=hr(g)-hr(E),L=B+F+rf(E-B,$);w.push(L);let W=c(L),D=W.getHours()+W.getMinutes()/r+W.getSeconds()/o,H=y/o,G=d.axes[p]._space,j=k/G;for(;L=Ye(L+y,e==1?0:3),!(L>b);)if(H>1){let N=hr(Ye(D+H,6))%24,ee=c(L).getHours()-N;ee>1&&(ee=-1),L-=ee*o,D=(D+H)%24;let oe=w[w.length-1];Ye((L-oe)/y,3)*j>=.7&&w.push(L)}else w.push(L)}return w}}return[l,f,u]}var[yk,wk,bk]=eg(1),[_k,kk,Sk]=eg(.001);pi(2,-53,53,[1]);function y0(e,t){return e.map(r=>r.map((o,n)=>n==0||n==8||o==null?o:t(n==1||r[8]==0?o:r[1]+o)))}function w0(e,t){return(r,o,n,s,a)=>{let i=t.find(g=>a>=g[0])||t[t.length-1],l,f,u,c,d,p;return o.map(g=>{let b=e(g),y=b.getFullYear(),k=b.getMonth(),w=b.getDate(),v=b.getHours(),_=b.getMinutes(),T=b.getSeconds(),E=y!=l&&i[2]||k!=f&&i[3]||w!=u&&i[4]||v!=c&&i[5]||_!=d&&i[6]||T!=p&&i[7]||i[1];return l=y,f=k,u=w,c=v,d=_,p=T,E(b)})}}function vk(e,t){let r=dd(t);return(o,n,s,a,i)=>n.map(l=>r(e(l)))}function zc(e,t,r){return new Date(e,t,r)}function b0(e,t){return t(e)}var Ak="{YYYY}-{MM}-{DD} {h}:{mm}{aa}";function _0(e,t){return(r,o,n,s)=>s==null?ad:t(e(o))}function Tk(e,t){let r=e.series[t];return r.width?r.stroke(e,t):r.points.width?r.points.stroke(e,t):null}function Ek(e,t){return e.series[t].fill(e,t)}var Ck={show:!0,live:!0,isolate:!1,mount:G_,markers:{show:!0,width:2,stroke:Tk,fill:Ek,dash:"solid"},idx:null,idxs:null,values:[]};function Pk(e,t){let r=e.cursor.points,o=Mr(),n=r.size(e,t);rt(o,li,n),rt(o,fi,n);let s=n/-2;rt(o,"marginLeft",s),rt(o,"marginTop",s);let a=r.width(e,t,n);return a&&rt(o,"borderWidth",a),o}function Ok(e,t){let r=e.series[t].points;return r._fill||r._stroke}function Bk(e,t){let r=e.series[t].points;return r._stroke||r._fill}function Rk(e,t){return e.series[t].points.size}var Gc=[0,0];function Mk(e,t,r){return Gc[0]=t,Gc[1]=r,Gc}function Xl(e,t,r,o=!0){return n=>{n.button==0&&(!o||n.target==t)&&r(n)}}function Kc(e,t,r,o=!0){return n=>{(!o||n.target==t)&&r(n)}}var Lk={show:!0,x:!0,y:!0,lock:!1,move:Mk,points:{one:!1,show:Pk,size:Rk,width:0,stroke:Bk,fill:Ok},bind:{mousedown:Xl,mouseup:Xl,click:Xl,dblclick:Xl,mousemove:Kc,mouseleave:Kc,mouseenter:Kc},drag:{setScale:!0,x:!0,y:!1,dist:0,uni:null,click:(e,t)=>{t.stopPropagation(),t.stopImmediatePropagation()},_x:!1,_y:!1},focus:{dist:(e,t,r,o,n)=>o-n,prox:-1,bias:0},hover:{skip:[void 0],prox:null,bias:0},left:-10,top:-10,idx:null,dataIdx:null,idxs:null,event:null},tg={show:!0,stroke:"rgba(0,0,0,0.07)",width:2},md=ht({},tg,{filter:H0}),rg=ht({},md,{size:10}),og=ht({},tg,{show:!1}),hd='12px system-ui, -apple-system, "Segoe UI", Roboto, "Helvetica Neue", Arial, "Noto Sans", sans-serif, "Apple Color Emoji", "Segoe UI Emoji", "Segoe UI Symbol", "Noto Color Emoji"',ng="bold "+hd,sg=1.5,k0={show:!0,scale:"x",stroke:sd,space:50,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:ng,side:2,grid:md,ticks:rg,border:og,font:hd,lineGap:sg,rotate:0},Ik="Value",Uk="Time",S0={show:!0,scale:"x",auto:!1,sorted:1,min:Xe,max:-Xe,idxs:[]};function Fk(e,t,r,o,n){return t.map(s=>s==null?"":ud(s))}function Dk(e,t,r,o,n,s,a){let i=[],l=tn.get(n)||0;r=a?r:Ye(rf(r,n),l);for(let f=r;f<=o;f=Ye(f+n,l))i.push(Object.is(f,-0)?0:f);return i}function ed(e,t,r,o,n,s,a){let i=[],l=e.scales[e.axes[t].scale].log,f=l==10?Po:D0,u=hr(f(r));n=Ys(l,u),l==10&&(n=Gn[Zr(n,Gn)]);let c=r,d=n*l;l==10&&(d=Gn[Zr(d,Gn)]);do i.push(c),c=c+n,l==10&&!tn.has(c)&&(c=Ye(c,tn.get(n))),c>=d&&(n=c,d=n*l,l==10&&(d=Gn[Zr(d,Gn)]));while(c<=o);return i}function Nk(e,t,r,o,n,s,a){let l=e.scales[e.axes[t].scale].asinh,f=o>l?ed(e,t,Zt(l,r),o,n):[l],u=o>=0&&r<=0?[0]:[];return(r<-l?ed(e,t,Zt(l,-o),-r,n):[l]).reverse().map(d=>-d).concat(u,f)}var ag=/./,qk=/[12357]/,Hk=/[125]/,v0=/1/,td=(e,t,r,o)=>e.map((n,s)=>t==4&&n==0||s%o==0&&r.test(n.toExponential()[n<0?1:0])?n:null);function jk(e,t,r,o,n){let s=e.axes[r],a=s.scale,i=e.scales[a],l=e.valToPos,f=s._space,u=l(10,a),c=l(9,a)-u>=f?ag:l(7,a)-u>=f?qk:l(5,a)-u>=f?Hk:v0;if(c==v0){let d=kt(l(1,a)-u);if(d<f)return td(t.slice().reverse(),i.distr,c,Lr(f/d)).reverse()}return td(t,i.distr,c,1)}function $k(e,t,r,o,n){let s=e.axes[r],a=s.scale,i=s._space,l=e.valToPos,f=kt(l(1,a)-l(2,a));return f<i?td(t.slice().reverse(),3,ag,Lr(i/f)).reverse():t}function Wk(e,t,r,o){return o==null?ad:t==null?"":ud(t)}var A0={show:!0,scale:"y",stroke:sd,space:30,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:ng,side:3,grid:md,ticks:rg,border:og,font:hd,lineGap:sg,rotate:0};function Vk(e,t){let r=3+(e||1)*2;return Ye(r*t,3)}function zk(e,t){let{scale:r,idxs:o}=e.series[0],n=e._data[0],s=e.valToPos(n[o[0]],r,!0),a=e.valToPos(n[o[1]],r,!0),i=kt(a-s),l=e.series[t],f=i/(l.points.space*Ne);return o[1]-o[0]<=f}var T0={scale:null,auto:!0,sorted:0,min:Xe,max:-Xe},ig=(e,t,r,o,n)=>n,E0={show:!0,auto:!0,sorted:0,gaps:ig,alpha:1,facets:[ht({},T0,{scale:"x"}),ht({},T0,{scale:"y"})]},C0={scale:"y",auto:!0,sorted:0,show:!0,spanGaps:!1,gaps:ig,alpha:1,points:{show:zk,filter:null},values:null,min:Xe,max:-Xe,idxs:[],path:null,clip:null};function Gk(e,t,r,o,n){return r/10}var lg={time:!0,auto:!0,distr:1,log:10,asinh:1,min:null,max:null,dir:1,ori:0},Kk=ht({},lg,{time:!1,ori:1}),P0={};function fg(e,t){let r=P0[e];return r||(r={key:e,plots:[],sub(o){r.plots.push(o)},unsub(o){r.plots=r.plots.filter(n=>n!=o)},pub(o,n,s,a,i,l,f){for(let u=0;u<r.plots.length;u++)r.plots[u]!=n&&r.plots[u].pub(o,n,s,a,i,l,f)}},e!=null&&(P0[e]=r)),r}var Qs=1,rd=2;function Zn(e,t,r){let o=e.mode,n=e.series[t],s=o==2?e._data[t]:e._data,a=e.scales,i=e.bbox,l=s[0],f=o==2?s[1]:s[t],u=o==2?a[n.facets[0].scale]:a[e.series[0].scale],c=o==2?a[n.facets[1].scale]:a[n.scale],d=i.left,p=i.top,g=i.width,b=i.height,y=e.valToPosH,k=e.valToPosV;return u.ori==0?r(n,l,f,u,c,y,k,d,p,g,b,sf,ta,lf,cg,pg):r(n,l,f,u,c,k,y,p,d,b,g,af,ra,yd,dg,mg)}function gd(e,t){let r=0,o=0,n=Ie(e.bands,cd);for(let s=0;s<n.length;s++){let a=n[s];a.series[0]==t?r=a.dir:a.series[1]==t&&(a.dir==1?o|=1:o|=2)}return[r,o==1?-1:o==2?1:o==3?2:0]}function Xk(e,t,r,o,n){let s=e.mode,a=e.series[t],i=s==2?a.facets[1].scale:a.scale,l=e.scales[i];return n==-1?l.min:n==1?l.max:l.distr==3?l.dir==1?l.min:l.max:0}function Oo(e,t,r,o,n,s){return Zn(e,t,(a,i,l,f,u,c,d,p,g,b,y)=>{let k=a.pxRound,w=f.dir*(f.ori==0?1:-1),v=f.ori==0?ta:ra,_,T;w==1?(_=r,T=o):(_=o,T=r);let E=k(c(i[_],f,b,p)),R=k(d(l[_],u,y,g)),B=k(c(i[T],f,b,p)),$=k(d(s==1?u.max:u.min,u,y,g)),F=new Path2D(n);return v(F,B,$),v(F,E,$),v(F,E,R),F})}function nf(e,t,r,o,n,s){let a=null;if(e.length>0){a=new Path2D;let i=t==0?lf:yd,l=r;for(let c=0;c<e.length;c++){let d=e[c];if(d[1]>d[0]){let p=d[0]-l;p>0&&i(a,l,o,p,o+s),l=d[1]}}let f=r+n-l,u=10;f>0&&i(a,l,o-u/2,f,o+s+u)}return a}function Yk(e,t,r){let o=e[e.length-1];o&&o[0]==t?o[1]=r:e.push([t,r])}function xd(e,t,r,o,n,s,a){let i=[],l=e.length;for(let f=n==1?r:o;f>=r&&f<=o;f+=n)if(t[f]===null){let c=f,d=f;if(n==1)for(;++f<=o&&t[f]===null;)d=f;else for(;--f>=r&&t[f]===null;)d=f;let p=s(e[c]),g=d==c?p:s(e[d]),b=c-n;p=a<=0&&b>=0&&b<l?s(e[b]):p;let k=d+n;g=a>=0&&k>=0&&k<l?s(e[k]):g,g>=p&&i.push([p,g])}return i}function O0(e){return e==0?q0:e==1?_t:t=>zn(t,e)}function ug(e){let t=e==0?sf:af,r=e==0?(n,s,a,i,l,f)=>{n.arcTo(s,a,i,l,f)}:(n,s,a,i,l,f)=>{n.arcTo(a,s,l,i,f)},o=e==0?(n,s,a,i,l)=>{n.rect(s,a,i,l)}:(n,s,a,i,l)=>{n.rect(a,s,l,i)};return(n,s,a,i,l,f=0,u=0)=>{f==0&&u==0?o(n,s,a,i,l):(f=Jr(f,i/2,l/2),u=Jr(u,i/2,l/2),t(n,s+f,a),r(n,s+i,a,s+i,a+l,f),r(n,s+i,a+l,s,a+l,u),r(n,s,a+l,s,a,u),r(n,s,a,s+i,a,f),n.closePath())}}var sf=(e,t,r)=>{e.moveTo(t,r)},af=(e,t,r)=>{e.moveTo(r,t)},ta=(e,t,r)=>{e.lineTo(t,r)},ra=(e,t,r)=>{e.lineTo(r,t)},lf=ug(0),yd=ug(1),cg=(e,t,r,o,n,s)=>{e.arc(t,r,o,n,s)},dg=(e,t,r,o,n,s)=>{e.arc(r,t,o,n,s)},pg=(e,t,r,o,n,s,a)=>{e.bezierCurveTo(t,r,o,n,s,a)},mg=(e,t,r,o,n,s,a)=>{e.bezierCurveTo(r,t,n,o,a,s)};function hg(e){return(t,r,o,n,s)=>Zn(t,r,(a,i,l,f,u,c,d,p,g,b,y)=>{let{pxRound:k,points:w}=a,v,_;f.ori==0?(v=sf,_=cg):(v=af,_=dg);let T=Ye(w.width*Ne,3),E=(w.size-w.width)/2*Ne,R=Ye(E*2,3),B=new Path2D,$=new Path2D,{left:F,top:L,width:W,height:D}=t.bbox;lf($,F-R,L-R,W+R*2,D+R*2);let H=G=>{if(l[G]!=null){let j=k(c(i[G],f,b,p)),N=k(d(l[G],u,y,g));v(B,j+E,N),_(B,j,N,E,0,Yl*2)}};if(s)s.forEach(H);else for(let G=o;G<=n;G++)H(G);return{stroke:T>0?B:null,fill:B,clip:$,flags:Qs|rd}})}function gg(e){return(t,r,o,n,s,a)=>{o!=n&&(s!=o&&a!=o&&e(t,r,o),s!=n&&a!=n&&e(t,r,n),e(t,r,a))}}var Zk=gg(ta),Jk=gg(ra);function xg(e){let t=Ie(e?.alignGaps,0);return(r,o,n,s)=>Zn(r,o,(a,i,l,f,u,c,d,p,g,b,y)=>{[n,s]=ef(l,n,s);let k=a.pxRound,w=D=>k(c(D,f,b,p)),v=D=>k(d(D,u,y,g)),_,T;f.ori==0?(_=ta,T=Zk):(_=ra,T=Jk);let E=f.dir*(f.ori==0?1:-1),R={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:Qs},B=R.stroke,$=!1;if(s-n>=b*4){let D=z=>r.posToVal(z,f.key,!0),H=null,G=null,j,N,Z,Y=w(i[E==1?n:s]),ee=w(i[n]),oe=w(i[s]),te=D(E==1?ee+1:oe-1);for(let z=E==1?n:s;z>=n&&z<=s;z+=E){let P=i[z],J=(E==1?P<te:P>te)?Y:w(P),q=l[z];J==Y?q!=null?(N=q,H==null?(_(B,J,v(N)),j=H=G=N):N<H?H=N:N>G&&(G=N)):q===null&&($=!0):(H!=null&&T(B,Y,v(H),v(G),v(j),v(N)),q!=null?(N=q,_(B,J,v(N)),H=G=j=N):(H=G=null,q===null&&($=!0)),Y=J,te=D(Y+E))}H!=null&&H!=G&&Z!=Y&&T(B,Y,v(H),v(G),v(j),v(N))}else for(let D=E==1?n:s;D>=n&&D<=s;D+=E){let H=l[D];H===null?$=!0:H!=null&&_(B,w(i[D]),v(H))}let[L,W]=gd(r,o);if(a.fill!=null||L!=0){let D=R.fill=new Path2D(B),H=a.fillTo(r,o,a.min,a.max,L),G=v(H),j=w(i[n]),N=w(i[s]);E==-1&&([N,j]=[j,N]),_(D,N,G),_(D,j,G)}if(!a.spanGaps){let D=[];$&&D.push(...xd(i,l,n,s,E,w,t)),R.gaps=D=a.gaps(r,o,n,s,D),R.clip=nf(D,f.ori,p,g,b,y)}return W!=0&&(R.band=W==2?[Oo(r,o,n,s,B,-1),Oo(r,o,n,s,B,1)]:Oo(r,o,n,s,B,W)),R})}function Qk(e){let t=Ie(e.align,1),r=Ie(e.ascDesc,!1),o=Ie(e.alignGaps,0),n=Ie(e.extend,!1);return(s,a,i,l)=>Zn(s,a,(f,u,c,d,p,g,b,y,k,w,v)=>{[i,l]=ef(c,i,l);let _=f.pxRound,{left:T,width:E}=s.bbox,R=ee=>_(g(ee,d,w,y)),B=ee=>_(b(ee,p,v,k)),$=d.ori==0?ta:ra,F={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:Qs},L=F.stroke,W=d.dir*(d.ori==0?1:-1),D=B(c[W==1?i:l]),H=R(u[W==1?i:l]),G=H,j=H;n&&t==-1&&(j=T,$(L,j,D)),$(L,H,D);for(let ee=W==1?i:l;ee>=i&&ee<=l;ee+=W){let oe=c[ee];if(oe==null)continue;let te=R(u[ee]),z=B(oe);t==1?$(L,te,D):$(L,G,z),$(L,te,z),D=z,G=te}let N=G;n&&t==1&&(N=T+E,$(L,N,D));let[Z,Y]=gd(s,a);if(f.fill!=null||Z!=0){let ee=F.fill=new Path2D(L),oe=f.fillTo(s,a,f.min,f.max,Z),te=B(oe);$(ee,N,te),$(ee,j,te)}if(!f.spanGaps){let ee=[];ee.push(...xd(u,c,i,l,W,R,o));let oe=f.width*Ne/2,te=r||t==1?oe:-oe,z=r||t==-1?-oe:oe;ee.forEach(P=>{P[0]+=te,P[1]+=z}),F.gaps=ee=f.gaps(s,a,i,l,ee),F.clip=nf(ee,d.ori,y,k,w,v)}return Y!=0&&(F.band=Y==2?[Oo(s,a,i,l,L,-1),Oo(s,a,i,l,L,1)]:Oo(s,a,i,l,L,Y)),F})}function B0(e,t,r,o,n,s,a=Xe){if(e.length>1){let i=null;for(let l=0,f=1/0;l<e.length;l++)if(t[l]!==void 0){if(i!=null){let u=kt(e[l]-e[i]);u<f&&(f=u,a=kt(r(e[l],o,n,s)-r(e[i],o,n,s)))}i=l}}return a}function eS(e){e=e||di;let t=Ie(e.size,[.6,Xe,1]),r=e.align||0,o=e.gap||0,n=e.radius;n=n==null?[0,0]:typeof n=="number"?[n,0]:n;let s=Ce(n),a=1-t[0],i=Ie(t[1],Xe),l=Ie(t[2],1),f=Ie(e.disp,di),u=Ie(e.each,p=>{}),{fill:c,stroke:d}=f;return(p,g,b,y)=>Zn(p,g,(k,w,v,_,T,E,R,B,$,F,L)=>{let W=k.pxRound,D=r,H=o*Ne,G=i*Ne,j=l*Ne,N,Z;_.ori==0?[N,Z]=s(p,g):[Z,N]=s(p,g);let Y=_.dir*(_.ori==0?1:-1),ee=_.ori==0?lf:yd,oe=_.ori==0?u:(ie,Je,wt,Os,Ln,no,In)=>{u(ie,Je,wt,Ln,Os,In,no)},te=Ie(p.bands,cd).find(ie=>ie.series[0]==g),z=te!=null?te.dir:0,P=k.fillTo(p,g,k.min,k.max,z),C=W(R(P,T,L,$)),J,q,ye,Oe=F,me=W(k.width*Ne),xe=!1,fr=null,Tr=null,Go=null,Es=null;c!=null&&(me==0||d!=null)&&(xe=!0,fr=c.values(p,g,b,y),Tr=new Map,new Set(fr).forEach(ie=>{ie!=null&&Tr.set(ie,new Path2D)}),me>0&&(Go=d.values(p,g,b,y),Es=new Map,new Set(Go).forEach(ie=>{ie!=null&&Es.set(ie,new Path2D)})));let{x0:Cs,size:Ya}=f;if(Cs!=null&&Ya!=null){D=1,w=Cs.values(p,g,b,y),Cs.unit==2&&(w=w.map(wt=>p.posToVal(B+wt*F,_.key,!0)));let ie=Ya.values(p,g,b,y);Ya.unit==2?q=ie[0]*F:q=E(ie[0],_,F,B)-E(0,_,F,B),Oe=B0(w,v,E,_,F,B,Oe),ye=Oe-q+H}else Oe=B0(w,v,E,_,F,B,Oe),ye=Oe*a+H,q=Oe-ye;ye<1&&(ye=0),me>=q/2&&(me=0),ye<5&&(W=q0);let Cl=ye>0,Rn=Oe-ye-(Cl?me:0);q=W(Qc(Rn,j,G)),J=(D==0?q/2:D==Y?0:q)-D*Y*((D==0?H/2:0)+(Cl?me/2:0));let Gt={stroke:null,fill:null,clip:null,band:null,gaps:null,flags:0},Ps=xe?null:new Path2D,To=null;if(te!=null)To=p.data[te.series[1]];else{let{y0:ie,y1:Je}=f;ie!=null&&Je!=null&&(v=Je.values(p,g,b,y),To=ie.values(p,g,b,y))}let Mn=N*q,_e=Z*q;for(let ie=Y==1?b:y;ie>=b&&ie<=y;ie+=Y){let Je=v[ie];if(Je==null)continue;if(To!=null){let rr=To[ie]??0;if(Je-rr==0)continue;C=R(rr,T,L,$)}let wt=_.distr!=2||f!=null?w[ie]:ie,Os=E(wt,_,F,B),Ln=R(Ie(Je,P),T,L,$),no=W(Os-J),In=W(Zt(Ln,C)),ur=W(Jr(Ln,C)),Er=In-ur;if(Je!=null){let rr=Je<0?_e:Mn,Vr=Je<0?Mn:_e;xe?(me>0&&Go[ie]!=null&&ee(Es.get(Go[ie]),no,ur+hr(me/2),q,Zt(0,Er-me),rr,Vr),fr[ie]!=null&&ee(Tr.get(fr[ie]),no,ur+hr(me/2),q,Zt(0,Er-me),rr,Vr)):ee(Ps,no,ur+hr(me/2),q,Zt(0,Er-me),rr,Vr),oe(p,g,ie,no-me/2,ur,q+me,Er)}}return me>0?Gt.stroke=xe?Es:Ps:xe||(Gt._fill=k.width==0?k._fill:k._stroke??k._fill,Gt.width=0),Gt.fill=xe?Tr:Ps,Gt})}function tS(e,t){let r=Ie(t?.alignGaps,0);return(o,n,s,a)=>Zn(o,n,(i,l,f,u,c,d,p,g,b,y,k)=>{[s,a]=ef(f,s,a);let w=i.pxRound,v=N=>w(d(N,u,y,g)),_=N=>w(p(N,c,k,b)),T,E,R;u.ori==0?(T=sf,R=ta,E=pg):(T=af,R=ra,E=mg);let B=u.dir*(u.ori==0?1:-1),$=v(l[B==1?s:a]),F=$,L=[],W=[];for(let N=B==1?s:a;N>=s&&N<=a;N+=B)if(f[N]!=null){let Y=l[N],ee=v(Y);L.push(F=ee),W.push(_(f[N]))}let D={stroke:e(L,W,T,R,E,w),fill:null,clip:null,band:null,gaps:null,flags:Qs},H=D.stroke,[G,j]=gd(o,n);if(i.fill!=null||G!=0){let N=D.fill=new Path2D(H),Z=i.fillTo(o,n,i.min,i.max,G),Y=_(Z);R(N,F,Y),R(N,$,Y)}if(!i.spanGaps){let N=[];N.push(...xd(l,f,s,a,B,v,r)),D.gaps=N=i.gaps(o,n,s,a,N),D.clip=nf(N,u.ori,g,b,y,k)}return j!=0&&(D.band=j==2?[Oo(o,n,s,a,H,-1),Oo(o,n,s,a,H,1)]:Oo(o,n,s,a,H,j)),D})}function rS(e){return tS(oS,e)}function oS(e,t,r,o,n,s){let a=e.length;if(a<2)return null;let i=new Path2D;if(r(i,e[0],t[0]),a==2)o(i,e[1],t[1]);else{let l=Array(a),f=Array(a-1),u=Array(a-1),c=Array(a-1);for(let d=0;d<a-1;d++)u[d]=t[d+1]-t[d],c[d]=e[d+1]-e[d],f[d]=u[d]/c[d];l[0]=f[0];for(let d=1;d<a-1;d++)f[d]===0||f[d-1]===0||f[d-1]>0!=f[d]>0?l[d]=0:(l[d]=3*(c[d-1]+c[d])/((2*c[d]+c[d-1])/f[d-1]+(c[d]+2*c[d-1])/f[d]),isFinite(l[d])||(l[d]=0));l[a-1]=f[a-2];for(let d=0;d<a-1;d++)n(i,e[d]+c[d]/3,t[d]+l[d]*c[d]/3,e[d+1]-c[d]/3,t[d+1]-l[d+1]*c[d]/3,e[d+1],t[d+1])}return i}var od=new Set;function R0(){for(let e of od)e.syncRect(!0)}ea&&(Xn(F_,Xs,R0),Xn(D_,Xs,R0,!0),Xn(Zl,Xs,()=>{jt.pxRatio=Ne}));var nS=xg(),sS=hg();function M0(e,t,r,o){return(o?[e[0],e[1]].concat(e.slice(2)):[e[0]].concat(e.slice(1))).map((s,a)=>nd(s,a,t,r))}function aS(e,t){return e.map((r,o)=>o==0?{}:ht({},t,r))}function nd(e,t,r,o){return ht({},t==0?r:o,e)}function yg(e,t,r){return t==null?Zs:[t,r]}var iS=yg;function lS(e,t,r){return t==null?Zs:Jl(t,r,fd,!0)}function wg(e,t,r,o){return t==null?Zs:tf(t,r,e.scales[o].log,!1)}var fS=wg;function bg(e,t,r,o){return t==null?Zs:ld(t,r,e.scales[o].log,!1)}var uS=bg;function cS(e,t,r,o,n){let s=Zt(c0(e),c0(t)),a=t-e,i=Zr(n/o*a,r);do{let l=r[i],f=o*l/a;if(f>=n&&s+(l<5?tn.get(l):0)<=17)return[l,f]}while(++i<r.length);return[0,0]}function L0(e){let t,r;return e=e.replace(/(\d+)px/,(o,n)=>(t=_t((r=+n)*Ne))+"px"),[e,t,r]}function dS(e){e.show&&[e.font,e.labelFont].forEach(t=>{let r=Ye(t[2]*Ne,1);t[0]=t[0].replace(/[0-9.]+px/,r+"px"),t[1]=r})}function jt(e,t,r){let o={mode:Ie(e.mode,1)},n=o.mode;function s(m,x,S,A){let O=x.valToPct(m);return A+S*(x.dir==-1?1-O:O)}function a(m,x,S,A){let O=x.valToPct(m);return A+S*(x.dir==-1?O:1-O)}function i(m,x,S,A){return x.ori==0?s(m,x,S,A):a(m,x,S,A)}o.valToPosH=s,o.valToPosV=a;let l=!1;o.status=0;let f=o.root=Mr(w_);if(e.id!=null&&(f.id=e.id),mr(f,e.class),e.title){let m=Mr(k_,f);m.textContent=e.title}let u=Yr("canvas"),c=o.ctx=u.getContext("2d"),d=Mr(S_,f);Xn("click",d,m=>{m.target===g&&(Qe!=Hs||nt!=js)&&Dt.click(o,m)},!0);let p=o.under=Mr(v_,d);d.appendChild(u);let g=o.over=Mr(A_,d);e=Js(e);let b=+Ie(e.pxAlign,1),y=O0(b);(e.plugins||[]).forEach(m=>{m.opts&&(e=m.opts(o,e)||e)});let k=e.ms||.001,w=o.series=n==1?M0(e.series||[],S0,C0,!1):aS(e.series||[null],E0),v=o.axes=M0(e.axes||[],k0,A0,!0),_=o.scales={},T=o.bands=e.bands||[];T.forEach(m=>{m.fill=Ce(m.fill||null),m.dir=Ie(m.dir,-1)});let E=n==2?w[1].facets[0].scale:w[0].scale,R={axes:K2,series:$2},B=(e.drawOrder||["axes","series"]).map(m=>R[m]);function $(m){let x=m.distr==3?S=>Po(S>0?S:m.clamp(o,S,m.min,m.max,m.key)):m.distr==4?S=>Vc(S,m.asinh):m.distr==100?S=>m.fwd(S):S=>S;return S=>{let A=x(S),{_min:O,_max:I}=m,V=I-O;return(A-O)/V}}function F(m){let x=_[m];if(x==null){let S=(e.scales||di)[m]||di;if(S.from!=null){F(S.from);let A=ht({},_[S.from],S,{key:m});A.valToPct=$(A),_[m]=A}else{x=_[m]=ht({},m==E?lg:Kk,S),x.key=m;let A=x.time,O=x.range,I=en(O);if((m!=E||n==2&&!A)&&(I&&(O[0]==null||O[1]==null)&&(O={min:O[0]==null?l0:{mode:1,hard:O[0],soft:O[0]},max:O[1]==null?l0:{mode:1,hard:O[1],soft:O[1]}},I=!1),!I&&of(O))){let V=O;O=(K,Q,se)=>Q==null?Zs:Jl(Q,se,V)}x.range=Ce(O||(A?iS:m==E?x.distr==3?fS:x.distr==4?uS:yg:x.distr==3?wg:x.distr==4?bg:lS)),x.auto=Ce(I?!1:x.auto),x.clamp=Ce(x.clamp||Gk),x._min=x._max=null,x.valToPct=$(x)}}}F("x"),F("y"),n==1&&w.forEach(m=>{F(m.scale)}),v.forEach(m=>{F(m.scale)});for(let m in e.scales)F(m);let L=_[E],W=L.distr,D,H;L.ori==0?(mr(f,b_),D=s,H=a):(mr(f,__),D=a,H=s);let G={};for(let m in _){let x=_[m];(x.min!=null||x.max!=null)&&(G[m]={min:x.min,max:x.max},x.min=x.max=null)}let j=e.tzDate||(m=>new Date(_t(m/k))),N=e.fmtDate||dd,Z=k==1?bk(j):Sk(j),Y=w0(j,y0(k==1?wk:kk,N)),ee=_0(j,b0(Ak,N)),oe=[],te=o.legend=ht({},Ck,e.legend),z=o.cursor=ht({},Lk,{drag:{y:n==2}},e.cursor),P=te.show,C=z.show,J=te.markers;te.idxs=oe,J.width=Ce(J.width),J.dash=Ce(J.dash),J.stroke=Ce(J.stroke),J.fill=Ce(J.fill);let q,ye,Oe,me=[],xe=[],fr,Tr=!1,Go={};if(te.live){let m=w[1]?w[1].values:null;Tr=m!=null,fr=Tr?m(o,1,0):{_:0};for(let x in fr)Go[x]=ad}if(P)if(q=Yr("table",B_,f),Oe=Yr("tbody",null,q),te.mount(o,q),Tr){ye=Yr("thead",null,q,Oe);let m=Yr("tr",null,ye);Yr("th",null,m);for(var Es in fr)Yr("th",Xh,m).textContent=Es}else mr(q,M_),te.live&&mr(q,R_);let Cs={show:!0},Ya={show:!1};function Cl(m,x){if(x==0&&(Tr||!te.live||n==2))return Zs;let S=[],A=Yr("tr",L_,Oe,Oe.childNodes[x]);mr(A,m.class),m.show||mr(A,Kn);let O=Yr("th",null,A);if(J.show){let K=Mr(I_,O);if(x>0){let Q=J.width(o,x);Q&&(K.style.border=Q+"px "+J.dash(o,x)+" "+J.stroke(o,x)),K.style.background=J.fill(o,x)}}let I=Mr(Xh,O);m.label instanceof HTMLElement?I.appendChild(m.label):I.textContent=m.label,x>0&&(J.show||(I.style.color=m.width>0?J.stroke(o,x):J.fill(o,x)),Gt("click",O,K=>{if(z._lock)return;Fn(K);let Q=w.indexOf(m);if((K.ctrlKey||K.metaKey)!=te.isolate){let se=w.some((ae,fe)=>fe>0&&fe!=Q&&ae.show);w.forEach((ae,fe)=>{fe>0&&ao(fe,se?fe==Q?Cs:Ya:Cs,!0,mt.setSeries)})}else ao(Q,{show:!m.show},!0,mt.setSeries)},!1),Rs&&Gt(Qh,O,K=>{z._lock||(Fn(K),ao(w.indexOf(m),Ws,!0,mt.setSeries))},!1));for(var V in fr){let K=Yr("td",U_,A);K.textContent="--",S.push(K)}return[A,S]}let Rn=new Map;function Gt(m,x,S,A=!0){let O=Rn.get(x)||{},I=z.bind[m](o,x,S,A);I&&(Xn(m,x,O[m]=I),Rn.set(x,O))}function Ps(m,x,S){let A=Rn.get(x)||{};for(let O in A)(m==null||O==m)&&(Jc(O,x,A[O]),delete A[O]);m==null&&Rn.delete(x)}let To=0,Mn=0,_e=0,ie=0,Je=0,wt=0,Os=Je,Ln=wt,no=_e,In=ie,ur=0,Er=0,rr=0,Vr=0;o.bbox={};let lc=!1,Pl=!1,Bs=!1,Un=!1,Ol=!1,Cr=!1;function fc(m,x,S){(S||m!=o.width||x!=o.height)&&Gm(m,x),Fs(!1),Bs=!0,Pl=!0,Ds()}function Gm(m,x){o.width=To=_e=m,o.height=Mn=ie=x,Je=wt=0,U2(),F2();let S=o.bbox;ur=S.left=zn(Je*Ne,.5),Er=S.top=zn(wt*Ne,.5),rr=S.width=zn(_e*Ne,.5),Vr=S.height=zn(ie*Ne,.5)}let M2=3;function L2(){let m=!1,x=0;for(;!m;){x++;let S=z2(x),A=G2(x);m=x==M2||S&&A,m||(Gm(o.width,o.height),Pl=!0)}}function I2({width:m,height:x}){fc(m,x)}o.setSize=I2;function U2(){let m=!1,x=!1,S=!1,A=!1;v.forEach((O,I)=>{if(O.show&&O._show){let{side:V,_size:K}=O,Q=V%2,se=O.label!=null?O.labelSize:0,ae=K+se;ae>0&&(Q?(_e-=ae,V==3?(Je+=ae,A=!0):S=!0):(ie-=ae,V==0?(wt+=ae,m=!0):x=!0))}}),Dn[0]=m,Dn[1]=S,Dn[2]=x,Dn[3]=A,_e-=Ko[1]+Ko[3],Je+=Ko[3],ie-=Ko[2]+Ko[0],wt+=Ko[0]}function F2(){let m=Je+_e,x=wt+ie,S=Je,A=wt;function O(I,V){switch(I){case 1:return m+=V,m-V;case 2:return x+=V,x-V;case 3:return S-=V,S+V;case 0:return A-=V,A+V}}v.forEach((I,V)=>{if(I.show&&I._show){let K=I.side;I._pos=O(K,I._size),I.label!=null&&(I._lpos=O(K,I.labelSize))}})}if(z.dataIdx==null){let m=z.hover,x=m.skip=new Set(m.skip??[]);x.add(void 0);let S=m.prox=Ce(m.prox),A=m.bias??=0;z.dataIdx=(O,I,V,K)=>{if(I==0)return V;let Q=V,se=S(O,I,V,K)??Xe,ae=se>=0&&se<Xe,fe=L.ori==0?_e:ie,we=z.left,Fe=t[0],Me=t[I];if(x.has(Me[V])){Q=null;let Te=null,ge=null,de;if(A==0||A==-1)for(de=V;Te==null&&de-- >0;)x.has(Me[de])||(Te=de);if(A==0||A==1)for(de=V;ge==null&&de++<Me.length;)x.has(Me[de])||(ge=de);if(Te!=null||ge!=null)if(ae){let tt=Te==null?-1/0:D(Fe[Te],L,fe,0),ft=ge==null?1/0:D(Fe[ge],L,fe,0),Rt=we-tt,Ge=ft-we;Rt<=Ge?Rt<=se&&(Q=Te):Ge<=se&&(Q=ge)}else Q=ge==null?Te:Te==null?ge:V-Te<=ge-V?Te:ge}else ae&&kt(we-D(Fe[V],L,fe,0))>se&&(Q=null);return Q}}let Fn=m=>{z.event=m};z.idxs=oe,z._lock=!1;let Ht=z.points;Ht.show=Ce(Ht.show),Ht.size=Ce(Ht.size),Ht.stroke=Ce(Ht.stroke),Ht.width=Ce(Ht.width),Ht.fill=Ce(Ht.fill);let so=o.focus=ht({},e.focus||{alpha:.3},z.focus),Rs=so.prox>=0,Ms=Rs&&Ht.one,Pr=[],Ls=[],Is=[];function Km(m,x){let S=Ht.show(o,x);if(S instanceof HTMLElement)return mr(S,O_),mr(S,m.class),uo(S,-10,-10,_e,ie),g.insertBefore(S,Pr[x]),S}function Xm(m,x){if(n==1||x>0){let S=n==1&&_[m.scale].time,A=m.value;m.value=S?m0(A)?_0(j,b0(A,N)):A||ee:A||Wk,m.label=m.label||(S?Uk:Ik)}if(Ms||x>0){m.width=m.width==null?1:m.width,m.paths=m.paths||nS||K_,m.fillTo=Ce(m.fillTo||Xk),m.pxAlign=+Ie(m.pxAlign,b),m.pxRound=O0(m.pxAlign),m.stroke=Ce(m.stroke||null),m.fill=Ce(m.fill||null),m._stroke=m._fill=m._paths=m._focus=null;let S=Vk(Zt(1,m.width),1),A=m.points=ht({},{size:S,width:Zt(1,S*.2),stroke:m.stroke,space:S*2,paths:sS,_stroke:null,_fill:null},m.points);A.show=Ce(A.show),A.filter=Ce(A.filter),A.fill=Ce(A.fill),A.stroke=Ce(A.stroke),A.paths=Ce(A.paths),A.pxAlign=m.pxAlign}if(P){let S=Cl(m,x);me.splice(x,0,S[0]),xe.splice(x,0,S[1]),te.values.push(null)}if(C){oe.splice(x,0,null);let S=null;Ms?x==0&&(S=Km(m,x)):x>0&&(S=Km(m,x)),Pr.splice(x,0,S),Ls.splice(x,0,0),Is.splice(x,0,0)}Bt("addSeries",x)}function D2(m,x){x=x??w.length,m=n==1?nd(m,x,S0,C0):nd(m,x,{},E0),w.splice(x,0,m),Xm(w[x],x)}o.addSeries=D2;function N2(m){if(w.splice(m,1),P){te.values.splice(m,1),xe.splice(m,1);let x=me.splice(m,1)[0];Ps(null,x.firstChild),x.remove()}C&&(oe.splice(m,1),Pr.splice(m,1)[0].remove(),Ls.splice(m,1),Is.splice(m,1)),Bt("delSeries",m)}o.delSeries=N2;let Dn=[!1,!1,!1,!1];function q2(m,x){if(m._show=m.show,m.show){let S=m.side%2,A=_[m.scale];A==null&&(m.scale=S?w[1].scale:E,A=_[m.scale]);let O=A.time;m.size=Ce(m.size),m.space=Ce(m.space),m.rotate=Ce(m.rotate),en(m.incrs)&&m.incrs.forEach(V=>{!tn.has(V)&&tn.set(V,$0(V))}),m.incrs=Ce(m.incrs||(A.distr==2?gk:O?k==1?yk:_k:Gn)),m.splits=Ce(m.splits||(O&&A.distr==1?Z:A.distr==3?ed:A.distr==4?Nk:Dk)),m.stroke=Ce(m.stroke),m.grid.stroke=Ce(m.grid.stroke),m.ticks.stroke=Ce(m.ticks.stroke),m.border.stroke=Ce(m.border.stroke);let I=m.values;m.values=en(I)&&!en(I[0])?Ce(I):O?en(I)?w0(j,y0(I,N)):m0(I)?vk(j,I):I||Y:I||Fk,m.filter=Ce(m.filter||(A.distr>=3&&A.log==10?jk:A.distr==3&&A.log==2?$k:H0)),m.font=L0(m.font),m.labelFont=L0(m.labelFont),m._size=m.size(o,null,x,0),m._space=m._rotate=m._incrs=m._found=m._splits=m._values=null,m._size>0&&(Dn[x]=!0,m._el=Mr(T_,d))}}function Za(m,x,S,A){let[O,I,V,K]=S,Q=x%2,se=0;return Q==0&&(K||I)&&(se=x==0&&!O||x==2&&!V?_t(k0.size/3):0),Q==1&&(O||V)&&(se=x==1&&!I||x==3&&!K?_t(A0.size/2):0),se}let Ym=o.padding=(e.padding||[Za,Za,Za,Za]).map(m=>Ce(Ie(m,Za))),Ko=o._padding=Ym.map((m,x)=>m(o,x,Dn,0)),Ft,Et=null,Ct=null,Bl=n==1?w[0].idxs:null,zr=null,Ja=!1;function Zm(m,x){if(t=m??[],o.data=o._data=t,n==2){Ft=0;for(let S=1;S<w.length;S++)Ft+=t[S][0].length}else{t.length==0&&(o.data=o._data=t=[[]]),zr=t[0],Ft=zr.length;let S=t;if(W==2){S=t.slice();let A=S[0]=Array(Ft);for(let O=0;O<Ft;O++)A[O]=O}o._data=t=S}if(Fs(!0),Bt("setData"),W==2&&(Bs=!0),x!==!1){let S=L;S.auto(o,Ja)?uc():Yo(E,S.min,S.max),Un=Un||z.left>=0,Cr=!0,Ds()}}o.setData=Zm;function uc(){Ja=!0;let m,x;n==1&&(Ft>0?(Et=Bl[0]=0,Ct=Bl[1]=Ft-1,m=t[0][Et],x=t[0][Ct],W==2?(m=Et,x=Ct):m==x&&(W==3?[m,x]=tf(m,m,L.log,!1):W==4?[m,x]=ld(m,m,L.log,!1):L.time?x=m+_t(86400/k):[m,x]=Jl(m,x,fd,!0))):(Et=Bl[0]=m=null,Ct=Bl[1]=x=null)),Yo(E,m,x)}let Rl,Us,cc,dc,pc,mc,hc,gc,xc,or;function Jm(m,x,S,A,O,I){m??=Zh,S??=cd,A??="butt",O??=Zh,I??="round",m!=Rl&&(c.strokeStyle=Rl=m),O!=Us&&(c.fillStyle=Us=O),x!=cc&&(c.lineWidth=cc=x),I!=pc&&(c.lineJoin=pc=I),A!=mc&&(c.lineCap=mc=A),S!=dc&&c.setLineDash(dc=S)}function Qm(m,x,S,A){x!=Us&&(c.fillStyle=Us=x),m!=hc&&(c.font=hc=m),S!=gc&&(c.textAlign=gc=S),A!=xc&&(c.textBaseline=xc=A)}function yc(m,x,S,A,O=0){if(A.length>0&&m.auto(o,Ja)&&(x==null||x.min==null)){let I=Ie(Et,0),V=Ie(Ct,A.length-1),K=S.min==null?j_(A,I,V,O,m.distr==3):[S.min,S.max];m.min=Jr(m.min,S.min=K[0]),m.max=Zt(m.max,S.max=K[1])}}let eh={min:null,max:null};function H2(){for(let A in _){let O=_[A];G[A]==null&&(O.min==null||G[E]!=null&&O.auto(o,Ja))&&(G[A]=eh)}for(let A in _){let O=_[A];G[A]==null&&O.from!=null&&G[O.from]!=null&&(G[A]=eh)}G[E]!=null&&Fs(!0);let m={};for(let A in G){let O=G[A];if(O!=null){let I=m[A]=Js(_[A],Z_);if(O.min!=null)ht(I,O);else if(A!=E||n==2)if(Ft==0&&I.from==null){let V=I.range(o,null,null,A);I.min=V[0],I.max=V[1]}else I.min=Xe,I.max=-Xe}}if(Ft>0){w.forEach((A,O)=>{if(n==1){let I=A.scale,V=G[I];if(V==null)return;let K=m[I];if(O==0){let Q=K.range(o,K.min,K.max,I);K.min=Q[0],K.max=Q[1],Et=Zr(K.min,t[0]),Ct=Zr(K.max,t[0]),Ct-Et>1&&(t[0][Et]<K.min&&Et++,t[0][Ct]>K.max&&Ct--),A.min=zr[Et],A.max=zr[Ct]}else A.show&&A.auto&&yc(K,V,A,t[O],A.sorted);A.idxs[0]=Et,A.idxs[1]=Ct}else if(O>0&&A.show&&A.auto){let[I,V]=A.facets,K=I.scale,Q=V.scale,[se,ae]=t[O],fe=m[K],we=m[Q];fe!=null&&yc(fe,G[K],I,se,I.sorted),we!=null&&yc(we,G[Q],V,ae,V.sorted),A.min=V.min,A.max=V.max}});for(let A in m){let O=m[A],I=G[A];if(O.from==null&&(I==null||I.min==null)){let V=O.range(o,O.min==Xe?null:O.min,O.max==-Xe?null:O.max,A);O.min=V[0],O.max=V[1]}}}for(let A in m){let O=m[A];if(O.from!=null){let I=m[O.from];if(I.min==null)O.min=O.max=null;else{let V=O.range(o,I.min,I.max,A);O.min=V[0],O.max=V[1]}}}let x={},S=!1;for(let A in m){let O=m[A],I=_[A];if(I.min!=O.min||I.max!=O.max){I.min=O.min,I.max=O.max;let V=I.distr;I._min=V==3?Po(I.min):V==4?Vc(I.min,I.asinh):V==100?I.fwd(I.min):I.min,I._max=V==3?Po(I.max):V==4?Vc(I.max,I.asinh):V==100?I.fwd(I.max):I.max,x[A]=S=!0}}if(S){w.forEach((A,O)=>{n==2?O>0&&x.y&&(A._paths=null):x[A.scale]&&(A._paths=null)});for(let A in x)Bs=!0,Bt("setScale",A);C&&z.left>=0&&(Un=Cr=!0)}for(let A in G)G[A]=null}function j2(m){let x=Qc(Et-1,0,Ft-1),S=Qc(Ct+1,0,Ft-1);for(;m[x]==null&&x>0;)x--;for(;m[S]==null&&S<Ft-1;)S++;return[x,S]}function $2(){if(Ft>0){let m=w.some(x=>x._focus)&&or!=so.alpha;m&&(c.globalAlpha=or=so.alpha),w.forEach((x,S)=>{if(S>0&&x.show&&(th(S,!1),th(S,!0),x._paths==null)){let A=or;or!=x.alpha&&(c.globalAlpha=or=x.alpha);let O=n==2?[0,t[S][0].length-1]:j2(t[S]);x._paths=x.paths(o,S,O[0],O[1]),or!=A&&(c.globalAlpha=or=A)}}),w.forEach((x,S)=>{if(S>0&&x.show){let A=or;or!=x.alpha&&(c.globalAlpha=or=x.alpha),x._paths!=null&&rh(S,!1);{let O=x._paths!=null?x._paths.gaps:null,I=x.points.show(o,S,Et,Ct,O),V=x.points.filter(o,S,I,O);(I||V)&&(x.points._paths=x.points.paths(o,S,Et,Ct,V),rh(S,!0))}or!=A&&(c.globalAlpha=or=A),Bt("drawSeries",S)}}),m&&(c.globalAlpha=or=1)}}function th(m,x){let S=x?w[m].points:w[m];S._stroke=S.stroke(o,m),S._fill=S.fill(o,m)}function rh(m,x){let S=x?w[m].points:w[m],{stroke:A,fill:O,clip:I,flags:V,_stroke:K=S._stroke,_fill:Q=S._fill,_width:se=S.width}=S._paths;se=Ye(se*Ne,3);let ae=null,fe=se%2/2;x&&Q==null&&(Q=se>0?"#fff":K);let we=S.pxAlign==1&&fe>0;if(we&&c.translate(fe,fe),!x){let Fe=ur-se/2,Me=Er-se/2,Te=rr+se,ge=Vr+se;ae=new Path2D,ae.rect(Fe,Me,Te,ge)}x?wc(K,se,S.dash,S.cap,Q,A,O,V,I):W2(m,K,se,S.dash,S.cap,Q,A,O,V,ae,I),we&&c.translate(-fe,-fe)}function W2(m,x,S,A,O,I,V,K,Q,se,ae){let fe=!1;Q!=0&&T.forEach((we,Fe)=>{if(we.series[0]==m){let Me=w[we.series[1]],Te=t[we.series[1]],ge=(Me._paths||di).band;en(ge)&&(ge=we.dir==1?ge[0]:ge[1]);let de,tt=null;Me.show&&ge&&W_(Te,Et,Ct)?(tt=we.fill(o,Fe)||I,de=Me._paths.clip):ge=null,wc(x,S,A,O,tt,V,K,Q,se,ae,de,ge),fe=!0}}),fe||wc(x,S,A,O,I,V,K,Q,se,ae)}let oh=Qs|rd;function wc(m,x,S,A,O,I,V,K,Q,se,ae,fe){Jm(m,x,S,A,O),(Q||se||fe)&&(c.save(),Q&&c.clip(Q),se&&c.clip(se)),fe?(K&oh)==oh?(c.clip(fe),ae&&c.clip(ae),Ll(O,V),Ml(m,I,x)):K&rd?(Ll(O,V),c.clip(fe),Ml(m,I,x)):K&Qs&&(c.save(),c.clip(fe),ae&&c.clip(ae),Ll(O,V),c.restore(),Ml(m,I,x)):(Ll(O,V),Ml(m,I,x)),(Q||se||fe)&&c.restore()}function Ml(m,x,S){S>0&&(x instanceof Map?x.forEach((A,O)=>{c.strokeStyle=Rl=O,c.stroke(A)}):x!=null&&m&&c.stroke(x))}function Ll(m,x){x instanceof Map?x.forEach((S,A)=>{c.fillStyle=Us=A,c.fill(S)}):x!=null&&m&&c.fill(x)}function V2(m,x,S,A){let O=v[m],I;if(A<=0)I=[0,0];else{let V=O._space=O.space(o,m,x,S,A),K=O._incrs=O.incrs(o,m,x,S,A,V);I=cS(x,S,K,A,V)}return O._found=I}function bc(m,x,S,A,O,I,V,K,Q,se){let ae=V%2/2;b==1&&c.translate(ae,ae),Jm(K,V,Q,se,K),c.beginPath();let fe,we,Fe,Me,Te=O+(A==0||A==3?-I:I);S==0?(we=O,Me=Te):(fe=O,Fe=Te);for(let ge=0;ge<m.length;ge++)x[ge]!=null&&(S==0?fe=Fe=m[ge]:we=Me=m[ge],c.moveTo(fe,we),c.lineTo(Fe,Me));c.stroke(),b==1&&c.translate(-ae,-ae)}function z2(m){let x=!0;return v.forEach((S,A)=>{if(!S.show)return;let O=_[S.scale];if(O.min==null){S._show&&(x=!1,S._show=!1,Fs(!1));return}else S._show||(x=!1,S._show=!0,Fs(!1));let I=S.side,V=I%2,{min:K,max:Q}=O,[se,ae]=V2(A,K,Q,V==0?_e:ie);if(ae==0)return;let fe=O.distr==2,we=S._splits=S.splits(o,A,K,Q,se,ae,fe),Fe=O.distr==2?we.map(de=>zr[de]):we,Me=O.distr==2?zr[we[1]]-zr[we[0]]:se,Te=S._values=S.values(o,S.filter(o,Fe,A,ae,Me),A,ae,Me);S._rotate=I==2?S.rotate(o,Te,A,ae):0;let ge=S._size;S._size=Lr(S.size(o,Te,A,m)),ge!=null&&S._size!=ge&&(x=!1)}),x}function G2(m){let x=!0;return Ym.forEach((S,A)=>{let O=S(o,A,Dn,m);O!=Ko[A]&&(x=!1),Ko[A]=O}),x}function K2(){for(let m=0;m<v.length;m++){let x=v[m];if(!x.show||!x._show)continue;let S=x.side,A=S%2,O,I,V=x.stroke(o,m),K=S==0||S==3?-1:1,[Q,se]=x._found;if(x.label!=null){let Xt=x.labelGap*K,pr=_t((x._lpos+Xt)*Ne);Qm(x.labelFont[0],V,"center",S==2?"top":Yh),c.save(),A==1?(O=I=0,c.translate(pr,_t(Er+Vr/2)),c.rotate((S==3?-Yl:Yl)/2)):(O=_t(ur+rr/2),I=pr);let Hn=N0(x.label)?x.label(o,m,Q,se):x.label;c.fillText(Hn,O,I),c.restore()}if(se==0)continue;let ae=_[x.scale],fe=A==0?rr:Vr,we=A==0?ur:Er,Fe=x._splits,Me=ae.distr==2?Fe.map(Xt=>zr[Xt]):Fe,Te=ae.distr==2?zr[Fe[1]]-zr[Fe[0]]:Q,ge=x.ticks,de=x.border,tt=ge.show?ge.size:0,ft=_t(tt*Ne),Rt=_t((x.alignTo==2?x._size-tt-x.gap:x.gap)*Ne),Ge=x._rotate*-Yl/180,ut=y(x._pos*Ne),cr=(ft+Rt)*K,Kt=ut+cr;I=A==0?Kt:0,O=A==1?Kt:0;let Or=x.font[0],Gr=x.align==1?Gs:x.align==2?jc:Ge>0?Gs:Ge<0?jc:A==0?"center":S==3?jc:Gs,lo=Ge||A==1?"middle":S==2?"top":Yh;Qm(Or,V,Gr,lo);let dr=x.font[1]*x.lineGap,Br=Fe.map(Xt=>y(i(Xt,ae,fe,we))),Kr=x._values;for(let Xt=0;Xt<Kr.length;Xt++){let pr=Kr[Xt];if(pr!=null){A==0?O=Br[Xt]:I=Br[Xt],pr=""+pr;let Hn=pr.indexOf(`
`)==-1?[pr]:pr.split(/\n/gm);for(let Yt=0;Yt<Hn.length;Yt++){let kh=Hn[Yt];Ge?(c.save(),c.translate(O,I+Yt*dr),c.rotate(Ge),c.fillText(kh,0,0),c.restore()):c.fillText(kh,O,I+Yt*dr)}}}ge.show&&bc(Br,ge.filter(o,Me,m,se,Te),A,S,ut,ft,Ye(ge.width*Ne,3),ge.stroke(o,m),ge.dash,ge.cap);let fo=x.grid;fo.show&&bc(Br,fo.filter(o,Me,m,se,Te),A,A==0?2:1,A==0?Er:ur,A==0?Vr:rr,Ye(fo.width*Ne,3),fo.stroke(o,m),fo.dash,fo.cap),de.show&&bc([ut],[1],A==0?1:0,A==0?1:2,A==1?Er:ur,A==1?Vr:rr,Ye(de.width*Ne,3),de.stroke(o,m),de.dash,de.cap)}Bt("drawAxes")}function Fs(m){w.forEach((x,S)=>{S>0&&(x._paths=null,m&&(n==1?(x.min=null,x.max=null):x.facets.forEach(A=>{A.min=null,A.max=null})))})}let Il=!1,_c=!1,Qa=[];function X2(){_c=!1;for(let m=0;m<Qa.length;m++)Bt(...Qa[m]);Qa.length=0}function Ds(){Il||(nk(nh),Il=!0)}function Y2(m,x=!1){Il=!0,_c=x,m(o),nh(),x&&Qa.length>0&&queueMicrotask(X2)}o.batch=Y2;function nh(){if(lc&&(H2(),lc=!1),Bs&&(L2(),Bs=!1),Pl){if(rt(p,Gs,Je),rt(p,"top",wt),rt(p,li,_e),rt(p,fi,ie),rt(g,Gs,Je),rt(g,"top",wt),rt(g,li,_e),rt(g,fi,ie),rt(d,li,To),rt(d,fi,Mn),u.width=_t(To*Ne),u.height=_t(Mn*Ne),v.forEach(({_el:m,_show:x,_size:S,_pos:A,side:O})=>{if(m!=null)if(x){let I=O===3||O===0?S:0,V=O%2==1;rt(m,V?"left":"top",A-I),rt(m,V?"width":"height",S),rt(m,V?"top":"left",V?wt:Je),rt(m,V?"height":"width",V?ie:_e),Zc(m,Kn)}else mr(m,Kn)}),Rl=Us=cc=pc=mc=hc=gc=xc=dc=null,or=1,ri(!0),Je!=Os||wt!=Ln||_e!=no||ie!=In){Fs(!1);let m=_e/no,x=ie/In;if(C&&!Un&&z.left>=0){z.left*=m,z.top*=x,Ns&&uo(Ns,_t(z.left),0,_e,ie),qs&&uo(qs,0,_t(z.top),_e,ie);for(let S=0;S<Pr.length;S++){let A=Pr[S];A!=null&&(Ls[S]*=m,Is[S]*=x,uo(A,Lr(Ls[S]),Lr(Is[S]),_e,ie))}}if(et.show&&!Ol&&et.left>=0&&et.width>0){et.left*=m,et.width*=m,et.top*=x,et.height*=x;for(let S in Ec)rt($s,S,et[S])}Os=Je,Ln=wt,no=_e,In=ie}Bt("setSize"),Pl=!1}To>0&&Mn>0&&(c.clearRect(0,0,u.width,u.height),Bt("drawClear"),B.forEach(m=>m()),Bt("draw")),et.show&&Ol&&(Ul(et),Ol=!1),C&&Un&&(qn(null,!0,!1),Un=!1),te.show&&te.live&&Cr&&(Ac(),Cr=!1),l||(l=!0,o.status=1,Bt("ready")),Ja=!1,Il=!1}o.redraw=(m,x)=>{Bs=x||!1,m!==!1?Yo(E,L.min,L.max):Ds()};function kc(m,x){let S=_[m];if(S.from==null){if(Ft==0){let A=S.range(o,x.min,x.max,m);x.min=A[0],x.max=A[1]}if(x.min>x.max){let A=x.min;x.min=x.max,x.max=A}if(Ft>1&&x.min!=null&&x.max!=null&&x.max-x.min<1e-16)return;m==E&&S.distr==2&&Ft>0&&(x.min=Zr(x.min,t[0]),x.max=Zr(x.max,t[0]),x.min==x.max&&x.max++),G[m]=x,lc=!0,Ds()}}o.setScale=kc;let Sc,vc,Ns,qs,sh,ah,Hs,js,ih,lh,Qe,nt,Xo=!1,Dt=z.drag,Pt=Dt.x,Ot=Dt.y;C&&(z.x&&(Sc=Mr(C_,g)),z.y&&(vc=Mr(P_,g)),L.ori==0?(Ns=Sc,qs=vc):(Ns=vc,qs=Sc),Qe=z.left,nt=z.top);let et=o.select=ht({show:!0,over:!0,left:0,width:0,top:0,height:0},e.select),$s=et.show?Mr(E_,et.over?g:p):null;function Ul(m,x){if(et.show){for(let S in m)et[S]=m[S],S in Ec&&rt($s,S,m[S]);x!==!1&&Bt("setSelect")}}o.setSelect=Ul;function Z2(m){if(w[m].show)P&&Zc(me[m],Kn);else if(P&&mr(me[m],Kn),C){let S=Ms?Pr[0]:Pr[m];S!=null&&uo(S,-10,-10,_e,ie)}}function Yo(m,x,S){kc(m,{min:x,max:S})}function ao(m,x,S,A){x.focus!=null&&r_(m),x.show!=null&&w.forEach((O,I)=>{I>0&&(m==I||m==null)&&(O.show=x.show,Z2(I),n==2?(Yo(O.facets[0].scale,null,null),Yo(O.facets[1].scale,null,null)):Yo(O.scale,null,null),Ds())}),S!==!1&&Bt("setSeries",m,x),A&&oi("setSeries",o,m,x)}o.setSeries=ao;function J2(m,x){ht(T[m],x)}function Q2(m,x){m.fill=Ce(m.fill||null),m.dir=Ie(m.dir,-1),x=x??T.length,T.splice(x,0,m)}function e_(m){m==null?T.length=0:T.splice(m,1)}o.addBand=Q2,o.setBand=J2,o.delBand=e_;function t_(m,x){w[m].alpha=x,C&&Pr[m]!=null&&(Pr[m].style.opacity=x),P&&me[m]&&(me[m].style.opacity=x)}let Eo,Zo,Nn,Ws={focus:!0};function r_(m){if(m!=Nn){let x=m==null,S=so.alpha!=1;w.forEach((A,O)=>{if(n==1||O>0){let I=x||O==0||O==m;A._focus=x?null:I,S&&t_(O,I?1:so.alpha)}}),Nn=m,S&&Ds()}}P&&Rs&&Gt(e0,q,m=>{z._lock||(Fn(m),Nn!=null&&ao(null,Ws,!0,mt.setSeries))});function io(m,x,S){let A=_[x];S&&(m=m/Ne-(A.ori==1?wt:Je));let O=_e;A.ori==1&&(O=ie,m=O-m),A.dir==-1&&(m=O-m);let I=A._min,V=A._max,K=m/O,Q=I+(V-I)*K,se=A.distr;return se==3?Ys(10,Q):se==4?z_(Q,A.asinh):se==100?A.bwd(Q):Q}function o_(m,x){let S=io(m,E,x);return Zr(S,t[0],Et,Ct)}o.valToIdx=m=>Zr(m,t[0]),o.posToIdx=o_,o.posToVal=io,o.valToPos=(m,x,S)=>_[x].ori==0?s(m,_[x],S?rr:_e,S?ur:0):a(m,_[x],S?Vr:ie,S?Er:0),o.setCursor=(m,x,S)=>{Qe=m.left,nt=m.top,qn(null,x,S)};function fh(m,x){rt($s,Gs,et.left=m),rt($s,li,et.width=x)}function uh(m,x){rt($s,"top",et.top=m),rt($s,fi,et.height=x)}let ei=L.ori==0?fh:uh,ti=L.ori==1?fh:uh;function n_(){if(P&&te.live)for(let m=n==2?1:0;m<w.length;m++){if(m==0&&Tr)continue;let x=te.values[m],S=0;for(let A in x)xe[m][S++].firstChild.nodeValue=x[A]}}function Ac(m,x){if(m!=null&&(m.idxs?m.idxs.forEach((S,A)=>{oe[A]=S}):Y_(m.idx)||oe.fill(m.idx),te.idx=oe[0]),P&&te.live){for(let S=0;S<w.length;S++)(S>0||n==1&&!Tr)&&s_(S,oe[S]);n_()}Cr=!1,x!==!1&&Bt("setLegend")}o.setLegend=Ac;function s_(m,x){let S=w[m],A=m==0&&W==2?zr:t[m],O;Tr?O=S.values(o,m,x)??Go:(O=S.value(o,x==null?null:A[x],m,x),O=O==null?Go:{_:O}),te.values[m]=O}function qn(m,x,S){ih=Qe,lh=nt,[Qe,nt]=z.move(o,Qe,nt),z.left=Qe,z.top=nt,C&&(Ns&&uo(Ns,_t(Qe),0,_e,ie),qs&&uo(qs,0,_t(nt),_e,ie));let A,O=Et>Ct;Eo=Xe,Zo=null;let I=L.ori==0?_e:ie,V=L.ori==1?_e:ie;if(Qe<0||Ft==0||O){A=z.idx=null;for(let K=0;K<w.length;K++){let Q=Pr[K];Q!=null&&uo(Q,-10,-10,_e,ie)}Rs&&ao(null,Ws,!0,m==null&&mt.setSeries),te.live&&(oe.fill(A),Cr=!0)}else{let K,Q,se;n==1&&(K=L.ori==0?Qe:nt,Q=io(K,E),A=z.idx=Zr(Q,t[0],Et,Ct),se=D(t[0][A],L,I,0));let ae=-10,fe=-10,we=0,Fe=0,Me=!0,Te="",ge="";for(let de=n==2?1:0;de<w.length;de++){let tt=w[de],ft=oe[de],Rt=ft==null?null:n==1?t[de][ft]:t[de][1][ft],Ge=z.dataIdx(o,de,A,Q),ut=Ge==null?null:n==1?t[de][Ge]:t[de][1][Ge];if(Cr=Cr||ut!=Rt||Ge!=ft,oe[de]=Ge,de>0&&tt.show){let cr=Ge==null?-10:Ge==A?se:D(n==1?t[0][Ge]:t[de][0][Ge],L,I,0),Kt=ut==null?-10:H(ut,n==1?_[tt.scale]:_[tt.facets[1].scale],V,0);if(Rs&&ut!=null){let Or=L.ori==1?Qe:nt,Gr=kt(so.dist(o,de,Ge,Kt,Or));if(Gr<Eo){let lo=so.bias;if(lo!=0){let dr=io(Or,tt.scale),Br=ut>=0?1:-1,Kr=dr>=0?1:-1;Kr==Br&&(Kr==1?lo==1?ut>=dr:ut<=dr:lo==1?ut<=dr:ut>=dr)&&(Eo=Gr,Zo=de)}else Eo=Gr,Zo=de}}if(Cr||Ms){let Or,Gr;L.ori==0?(Or=cr,Gr=Kt):(Or=Kt,Gr=cr);let lo,dr,Br,Kr,fo,Xt,pr=!0,Hn=Ht.bbox;if(Hn!=null){pr=!1;let Yt=Hn(o,de);Br=Yt.left,Kr=Yt.top,lo=Yt.width,dr=Yt.height}else Br=Or,Kr=Gr,lo=dr=Ht.size(o,de);if(Xt=Ht.fill(o,de),fo=Ht.stroke(o,de),Ms)de==Zo&&Eo<=so.prox&&(ae=Br,fe=Kr,we=lo,Fe=dr,Me=pr,Te=Xt,ge=fo);else{let Yt=Pr[de];Yt!=null&&(Ls[de]=Br,Is[de]=Kr,i0(Yt,lo,dr,pr),s0(Yt,Xt,fo),uo(Yt,Lr(Br),Lr(Kr),_e,ie))}}}}if(Ms){let de=so.prox,tt=Nn==null?Eo<=de:Eo>de||Zo!=Nn;if(Cr||tt){let ft=Pr[0];ft!=null&&(Ls[0]=ae,Is[0]=fe,i0(ft,we,Fe,Me),s0(ft,Te,ge),uo(ft,Lr(ae),Lr(fe),_e,ie))}}}if(et.show&&Xo)if(m!=null){let[K,Q]=mt.scales,[se,ae]=mt.match,[fe,we]=m.cursor.sync.scales,Fe=m.cursor.drag;if(Pt=Fe._x,Ot=Fe._y,Pt||Ot){let{left:Me,top:Te,width:ge,height:de}=m.select,tt=m.scales[fe].ori,ft=m.posToVal,Rt,Ge,ut,cr,Kt,Or=K!=null&&se(K,fe),Gr=Q!=null&&ae(Q,we);Or&&Pt?(tt==0?(Rt=Me,Ge=ge):(Rt=Te,Ge=de),ut=_[K],cr=D(ft(Rt,fe),ut,I,0),Kt=D(ft(Rt+Ge,fe),ut,I,0),ei(Jr(cr,Kt),kt(Kt-cr))):ei(0,I),Gr&&Ot?(tt==1?(Rt=Me,Ge=ge):(Rt=Te,Ge=de),ut=_[Q],cr=H(ft(Rt,we),ut,V,0),Kt=H(ft(Rt+Ge,we),ut,V,0),ti(Jr(cr,Kt),kt(Kt-cr))):ti(0,V)}else Cc()}else{let K=kt(ih-sh),Q=kt(lh-ah);if(L.ori==1){let we=K;K=Q,Q=we}Pt=Dt.x&&K>=Dt.dist,Ot=Dt.y&&Q>=Dt.dist;let se=Dt.uni;se!=null?Pt&&Ot&&(Pt=K>=se,Ot=Q>=se,!Pt&&!Ot&&(Q>K?Ot=!0:Pt=!0)):Dt.x&&Dt.y&&(Pt||Ot)&&(Pt=Ot=!0);let ae,fe;Pt&&(L.ori==0?(ae=Hs,fe=Qe):(ae=js,fe=nt),ei(Jr(ae,fe),kt(fe-ae)),Ot||ti(0,V)),Ot&&(L.ori==1?(ae=Hs,fe=Qe):(ae=js,fe=nt),ti(Jr(ae,fe),kt(fe-ae)),Pt||ei(0,I)),!Pt&&!Ot&&(ei(0,0),ti(0,0))}if(Dt._x=Pt,Dt._y=Ot,m==null){if(S){if(_h!=null){let[K,Q]=mt.scales;mt.values[0]=K!=null?io(L.ori==0?Qe:nt,K):null,mt.values[1]=Q!=null?io(L.ori==1?Qe:nt,Q):null}oi($c,o,Qe,nt,_e,ie,A)}if(Rs){let K=S&&mt.setSeries,Q=so.prox;Nn==null?Eo<=Q&&ao(Zo,Ws,!0,K):Eo>Q?ao(null,Ws,!0,K):Zo!=Nn&&ao(Zo,Ws,!0,K)}}Cr&&(te.idx=A,Ac()),x!==!1&&Bt("setCursor")}let Jo=null;Object.defineProperty(o,"rect",{get(){return Jo==null&&ri(!1),Jo}});function ri(m=!1){m?Jo=null:(Jo=g.getBoundingClientRect(),Bt("syncRect",Jo))}function ch(m,x,S,A,O,I,V){z._lock||Xo&&m!=null&&m.movementX==0&&m.movementY==0||(Tc(m,x,S,A,O,I,V,!1,m!=null),m!=null?qn(null,!0,!0):qn(x,!0,!1))}function Tc(m,x,S,A,O,I,V,K,Q){if(Jo==null&&ri(!1),Fn(m),m!=null)S=m.clientX-Jo.left,A=m.clientY-Jo.top;else{if(S<0||A<0){Qe=-10,nt=-10;return}let[se,ae]=mt.scales,fe=x.cursor.sync,[we,Fe]=fe.values,[Me,Te]=fe.scales,[ge,de]=mt.match,tt=x.axes[0].side%2==1,ft=L.ori==0?_e:ie,Rt=L.ori==1?_e:ie,Ge=tt?I:O,ut=tt?O:I,cr=tt?A:S,Kt=tt?S:A;if(Me!=null?S=ge(se,Me)?i(we,_[se],ft,0):-10:S=ft*(cr/Ge),Te!=null?A=de(ae,Te)?i(Fe,_[ae],Rt,0):-10:A=Rt*(Kt/ut),L.ori==1){let Or=S;S=A,A=Or}}Q&&(x==null||x.cursor.event.type==$c)&&((S<=1||S>=_e-1)&&(S=zn(S,_e)),(A<=1||A>=ie-1)&&(A=zn(A,ie))),K?(sh=S,ah=A,[Hs,js]=z.move(o,S,A)):(Qe=S,nt=A)}let Ec={width:0,height:0,left:0,top:0};function Cc(){Ul(Ec,!1)}let dh,ph,mh,hh;function gh(m,x,S,A,O,I,V){Xo=!0,Pt=Ot=Dt._x=Dt._y=!1,Tc(m,x,S,A,O,I,V,!0,!1),m!=null&&(Gt(Wc,Xc,xh,!1),oi(Jh,o,Hs,js,_e,ie,null));let{left:K,top:Q,width:se,height:ae}=et;dh=K,ph=Q,mh=se,hh=ae}function xh(m,x,S,A,O,I,V){Xo=Dt._x=Dt._y=!1,Tc(m,x,S,A,O,I,V,!1,!0);let{left:K,top:Q,width:se,height:ae}=et,fe=se>0||ae>0,we=dh!=K||ph!=Q||mh!=se||hh!=ae;if(fe&&we&&Ul(et),Dt.setScale&&fe&&we){let Fe=K,Me=se,Te=Q,ge=ae;if(L.ori==1&&(Fe=Q,Me=ae,Te=K,ge=se),Pt&&Yo(E,io(Fe,E),io(Fe+Me,E)),Ot)for(let de in _){let tt=_[de];de!=E&&tt.from==null&&tt.min!=Xe&&Yo(de,io(Te+ge,de),io(Te,de))}Cc()}else z.lock&&(z._lock=!z._lock,qn(x,!0,m!=null));m!=null&&(Ps(Wc,Xc),oi(Wc,o,Qe,nt,_e,ie,null))}function a_(m,x,S,A,O,I,V){if(z._lock)return;Fn(m);let K=Xo;if(Xo){let Q=!0,se=!0,ae=10,fe,we;L.ori==0?(fe=Pt,we=Ot):(fe=Ot,we=Pt),fe&&we&&(Q=Qe<=ae||Qe>=_e-ae,se=nt<=ae||nt>=ie-ae),fe&&Q&&(Qe=Qe<Hs?0:_e),we&&se&&(nt=nt<js?0:ie),qn(null,!0,!0),Xo=!1}Qe=-10,nt=-10,oe.fill(null),qn(null,!0,!0),K&&(Xo=K)}function yh(m,x,S,A,O,I,V){z._lock||(Fn(m),uc(),Cc(),m!=null&&oi(t0,o,Qe,nt,_e,ie,null))}function wh(){v.forEach(dS),fc(o.width,o.height,!0)}Xn(Zl,Xs,wh);let Vs={};Vs.mousedown=gh,Vs.mousemove=ch,Vs.mouseup=xh,Vs.dblclick=yh,Vs.setSeries=(m,x,S,A)=>{let O=mt.match[2];S=O(o,x,S),S!=-1&&ao(S,A,!0,!1)},C&&(Gt(Jh,g,gh),Gt($c,g,ch),Gt(Qh,g,m=>{Fn(m),ri(!1)}),Gt(e0,g,a_),Gt(t0,g,yh),od.add(o),o.syncRect=ri);let Fl=o.hooks=e.hooks||{};function Bt(m,x,S){_c?Qa.push([m,x,S]):m in Fl&&Fl[m].forEach(A=>{A.call(null,o,x,S)})}(e.plugins||[]).forEach(m=>{for(let x in m.hooks)Fl[x]=(Fl[x]||[]).concat(m.hooks[x])});let bh=(m,x,S)=>S,mt=ht({key:null,setSeries:!1,filters:{pub:d0,sub:d0},scales:[E,w[1]?w[1].scale:null],match:[p0,p0,bh],values:[null,null]},z.sync);mt.match.length==2&&mt.match.push(bh),z.sync=mt;let _h=mt.key,Pc=fg(_h);function oi(m,x,S,A,O,I,V){mt.filters.pub(m,x,S,A,O,I,V)&&Pc.pub(m,x,S,A,O,I,V)}Pc.sub(o);function i_(m,x,S,A,O,I,V){mt.filters.sub(m,x,S,A,O,I,V)&&Vs[m](null,x,S,A,O,I,V)}o.pub=i_;function l_(){Pc.unsub(o),od.delete(o),Rn.clear(),Jc(Zl,Xs,wh),f.remove(),q?.remove(),Bt("destroy")}o.destroy=l_;function Oc(){Bt("init",e,t),Zm(t||e.data,!1),G[E]?kc(E,G[E]):uc(),Ol=et.show&&(et.width>0||et.height>0),Un=Cr=!0,fc(e.width,e.height)}return w.forEach(Xm),v.forEach(q2),r?r instanceof HTMLElement?(r.appendChild(f),Oc()):r(o,Oc):Oc(),o}jt.assign=ht;jt.fmtNum=ud;jt.rangeNum=Jl;jt.rangeLog=tf;jt.rangeAsinh=ld;jt.orient=Zn;jt.pxRatio=Ne;jt.join=ok;jt.fmtDate=dd,jt.tzDate=mk;jt.sync=fg;{jt.addGap=Yk,jt.clipGaps=nf;let e=jt.paths={points:hg};e.linear=xg,e.stepped=Qk,e.bars=eS,e.spline=rS}var pS=Symbol.for("pv"),mS=0;function h(e,t,r,o,n,s){t||(t={});var a,i,l=t;if("ref"in l&&typeof e!="function")for(i in l={},t)i=="ref"?a=t[i]:l[i]=t[i];var f={type:e,props:l,key:r,ref:a,__k:null,__:null,__b:0,__e:null,__c:null,constructor:pS,__v:--mS,__i:-1,__u:0};return(n||s)&&(f.__source=n,f.__self=s),De.vnode&&De.vnode(f),f}var oP=new Intl.DateTimeFormat("en-GB",{timeStyle:"medium"}),nP=new Intl.DateTimeFormat("en-GB",{timeStyle:"long"}),sP=Array.from({length:12},(e,t)=>[1,2,5].map(r=>r*10**t)).flat();var wd=[["path",{d:"M20 6 9 17l-5-5"}]];var mi=[["circle",{cx:"12",cy:"12",r:"10"}],["line",{x1:"12",x2:"12",y1:"8",y2:"12"}],["line",{x1:"12",x2:"12.01",y1:"16",y2:"16"}]];var bd=[["rect",{width:"14",height:"14",x:"8",y:"8",rx:"2",ry:"2"}],["path",{d:"M4 16c-1.1 0-2-.9-2-2V4c0-1.1.9-2 2-2h10c1.1 0 2 .9 2 2"}]];var _d=[["polyline",{points:"22 12 16 12 14 15 10 15 8 12 2 12"}],["path",{d:"M5.45 5.11 2 12v6a2 2 0 0 0 2 2h16a2 2 0 0 0 2-2v-6l-3.45-6.89A2 2 0 0 0 16.76 4H7.24a2 2 0 0 0-1.79 1.11"}]];var ff=[["circle",{cx:"12",cy:"12",r:"10"}],["path",{d:"M12 16v-4"}],["path",{d:"M12 8h.01"}]];var kd=[["rect",{width:"20",height:"8",x:"2",y:"2",rx:"2",ry:"2"}],["rect",{width:"20",height:"8",x:"2",y:"14",rx:"2",ry:"2"}],["line",{x1:"6",x2:"6.01",y1:"6",y2:"6"}],["line",{x1:"6",x2:"6.01",y1:"18",y2:"18"}]];var Sd=[["path",{d:"M20 13c0 5-3.5 7.5-7.66 8.95a1 1 0 0 1-.67-.01C7.5 20.5 4 18 4 13V6a1 1 0 0 1 1-1c2 0 4.5-1.2 6.24-2.72a1.17 1.17 0 0 1 1.52 0C14.51 3.81 17 5 19 5a1 1 0 0 1 1 1z"}],["path",{d:"m9 12 2 2 4-4"}]];var hi=[["path",{d:"M20 13c0 5-3.5 7.5-7.66 8.95a1 1 0 0 1-.67-.01C7.5 20.5 4 18 4 13V6a1 1 0 0 1 1-1c2 0 4.5-1.2 6.24-2.72a1.17 1.17 0 0 1 1.52 0C14.51 3.81 17 5 19 5a1 1 0 0 1 1 1z"}],["path",{d:"M9 9.5a3 2.5 0 0 1 6 0c0 2-2 2-3 3.5"}],["path",{d:"M12 17h.01"}]];var gi=[["path",{d:"m21.73 18-8-14a2 2 0 0 0-3.48 0l-8 14A2 2 0 0 0 4 21h16a2 2 0 0 0 1.73-3"}],["path",{d:"M12 9v4"}],["path",{d:"M12 17h.01"}]];var vd=[["path",{d:"M18 6 6 18"}],["path",{d:"m6 6 12 12"}]];function Jt(e){return e instanceof Uint8Array||ArrayBuffer.isView(e)&&e.constructor.name==="Uint8Array"&&"BYTES_PER_ELEMENT"in e&&e.BYTES_PER_ELEMENT===1}var oa=e=>e?`"${e}" `:"",Ad=(e,t)=>Object.prototype.hasOwnProperty.call(e,t);function st(e,t=""){if(typeof e!="number")throw new TypeError(oa(t)+"expected number, got "+typeof e);if(!Number.isSafeInteger(e)||e<0)throw new RangeError(oa(t)+"expected integer >= 0, got "+e);return e}function rn(e,t="outputLen"){if(st(e,t),e>=2**29)throw new RangeError(oa(t)+"expected fewer than 2^29 bytes");return e}function Sg(e,t=""){if(typeof e!="boolean")throw new TypeError(oa(t)+"expected boolean, got type="+typeof e);return e}function ot(e,t,r=""){if(Jt(e)&&(t===void 0||e.length===t))return e;t!==void 0&&st(t,"length");let o=Jt(e),n=t!==void 0?` of length ${t}`:"",s=o?`length=${e.length}`:`type=${typeof e}`,a=oa(r)+"expected Uint8Array"+n+", got "+s;throw o?new RangeError(a):new TypeError(a)}function xi(e){return Uint8Array.from(ot(e))}function vg(e){if(typeof e!="function"||typeof e.create!="function")throw new TypeError("expected hash wrapped by utils.createHasher");if(Object.prototype.hasOwnProperty.call(e,"tupleMode")&&e.tupleMode)throw new TypeError("expected a byte-stream hash");if(st(e.outputLen),st(e.blockLen),e.outputLen<1||e.blockLen<1)throw new Error("hash blockLen / outputLen must be >= 1")}var hS=(e,t)=>{if(e===null||typeof e!="object"||Array.isArray(e)||Object.prototype.toString.call(e)!=="[object Object]")throw new TypeError(oa(t==="object"?"":t)+"expected object, got type="+typeof e)},_g=(e,t)=>{if(hS(e,t),ArrayBuffer.isView(e))throw new TypeError(`"${t}" expected object, got ArrayBuffer view`);if(Ad(e,"__proto__"))throw new TypeError(`"${t}.__proto__" is not allowed`)};function $t(e,t=!0){if(t!==!0&&t!==!1)throw new TypeError('"checkFinished" expected boolean, got type='+typeof t);if(e.destroyed)throw new Error("hash was destroyed");if(t&&e.finished)throw new Error("digest() was already called")}function co(e,t){ot(e,void 0,"output");let r=t.outputLen;if(!(e.length>=r))throw new RangeError('"output" expected length >= '+r)}function Ag(e){return new Uint8Array(e.buffer,e.byteOffset,e.byteLength)}function yi(e){return new Uint32Array(e.buffer,e.byteOffset,Math.floor(e.byteLength/4))}function Tg(e){return new Int32Array(e.buffer,e.byteOffset,Math.floor(e.byteLength/4))}function Be(...e){for(let t=0;t<e.length;t++)e[t].fill(0)}function po(e){return new DataView(e.buffer,e.byteOffset,e.byteLength)}var na=new Uint8Array(new Uint32Array([287454020]).buffer)[0]===68;function Eg(e){return e<<24&4278190080|e<<8&16711680|e>>>8&65280|e>>>24&255}var Cg=na?e=>e:e=>Eg(e)>>>0;function gS(e){for(let t=0;t<e.length;t++)e[t]=Eg(e[t]);return e}var on=na?e=>e:gS,Pg=typeof Uint8Array.from([]).toHex=="function"&&typeof Uint8Array.fromHex=="function",xS=Array.from({length:256},(e,t)=>t.toString(16).padStart(2,"0"));function le(e){if(ot(e),Pg)return e.toHex();let t=[],r="";for(let o of e)t.push(xS[o]),t.length===4096&&(r+=t.join(""),t.length=0);return r+t.join("")}function kg(e){return e>=48&&e<=57?e-48:e>=65&&e<=70?e-55:e>=97&&e<=102?e-87:void 0}function Re(e){if(typeof e!="string")throw new TypeError("hex string expected, got "+typeof e);if(Pg)try{return Uint8Array.fromHex(e)}catch(n){throw n instanceof SyntaxError?new RangeError(n.message):n}let t=e.length,r=t/2;if(t%2)throw new RangeError("hex string expected, got unpadded hex of length "+t);let o=new Uint8Array(r);for(let n=0,s=0;n<r;n++,s+=2){let a=kg(e.charCodeAt(s)),i=kg(e.charCodeAt(s+1));if(a===void 0||i===void 0){let l=e[s]+e[s+1];throw new RangeError('hex string expected, got non-hex character "'+l+'" at index '+s)}o[n]=a*16+i}return o}function yS(e){let t=globalThis;if(typeof t.scheduler?.yield=="function"){let r=t.scheduler.yield();return e&&r.catch(e),r}return new Promise(r=>t.setTimeout(r,0))}async function Td(e,t,r,o){if(st(e,"iters"),st(t,"tick"),typeof r!="function")throw new TypeError("callback must be a function");let n=Date.now();for(let s=0;s<e;s++){r(s);let a=Date.now()-n;a>=0&&a<t||(await yS(o),n=Date.now())}}function We(e){if(typeof e!="string")throw new TypeError("string expected");let t=new TextEncoder().encode(e);try{return new Uint8Array(t)}finally{Be(t)}}function uf(e,t=""){return typeof e=="string"?We(e):ot(e,void 0,t)}function he(...e){let t=0;for(let o=0;o<e.length;o++){let n=e[o];ot(n),t+=n.length}let r=new Uint8Array(t);for(let o=0,n=0;o<e.length;o++){let s=e[o];r.set(s,n),n+=s.length}return r}function Jn(e,t,r="opts",o=[]){_g(e,"defaults"),t!==void 0&&_g(t,r);let n=Object.assign(Object.create(null),e,t);if(t===void 0)return n;let s=Object.getPrototypeOf(t);if((s===Object.prototype||s===null)&&Object.getOwnPropertyNames(t).length===Object.keys(t).length)return n;for(let a of o.concat(Object.keys(e)))if(Ad(t,a))Object.prototype.propertyIsEnumerable.call(t,a)||(n[a]=t[a]);else if(a in t){for(let i=s;i!==null;i=Object.getPrototypeOf(i))if(Ad(i,a)){if(i===Object.prototype)break;throw new TypeError(`"${a}" option must be an own property`)}}return n}function Ed(e,t){try{return rn(e.outputLen),e.update(t).digest()}catch(r){throw e.destroy(),r}}function cf(e){let t;try{return t=new Uint8Array(rn(e.outputLen)),e.digestInto(t),t}catch(r){throw t&&Be(t),e.destroy(),r}}function wi(e,t,r,o=!1){let n=Uint8Array.prototype,s=Object.getPrototypeOf,a=ArrayBuffer.isView,i=Object.prototype.hasOwnProperty,l=Object.getOwnPropertyDescriptor(s(n),Symbol.toStringTag).get;return Object.freeze(Object.assign((u,c)=>o&&c!==void 0||!a(u)||s(u)!==n||l.call(u)!=="Uint8Array"||i.call(u,"length")||i.call(u,"buffer")||i.call(u,"byteOffset")||i.call(u,"byteLength")||u.length>t?e(u,c):r(u,u.length),e))}function Og(e,t,r){let o=t(void 0);return e.outputLen=o.outputLen,e.blockLen=o.blockLen,e.canXOF=o.canXOF,e.create=n=>t(n),r&&Object.assign(e,r),Object.freeze(e)}function Qn(e,t){return Og((o,n)=>{let s=e(n);try{return s.update(o).digest()}catch(a){throw s.destroy(),a}},e,t)}function Bg(e,t){return Og((o,n)=>Ed(e(n),o),e,t)}function mo(e=32){st(e,"bytesLength");let t=typeof globalThis=="object"?globalThis.crypto:null;if(typeof t?.getRandomValues!="function")throw new Error("crypto.getRandomValues must be defined");if(e>65536)throw new RangeError(`"bytesLength" expected <= 65536, got ${e}`);return t.getRandomValues(new Uint8Array(e))}var Rg=e=>({oid:Uint8Array.from([6,9,96,134,72,1,101,3,4,2,e])});var Mg=new WeakSet,M=class e extends Error{constructor(r,o,n=!1,s={},a,i=!1){super(o);this.kind=r;this.retryable=n;this.stage=a;this.refused=i;this.details=s}kind;retryable;stage;refused;name="SmtError";final=!1;details;is(...r){return!this.refused&&r.includes(this.kind)}copy(r){let{kind:o,message:n,retryable:s,details:a,stage:i,refused:l,final:f}=this,u=new e(o,n,s,a,i,l);return Object.assign(u,{final:f},r)}static from(r){let{kind:o,retryable:n,details:s,stage:a}=r?.data??{};if(typeof o!="string"||typeof r.message!="string")return qe("its error has no kind or no message");let i=c=>c.slice(0,2e3),l=Object.entries(s??{}).filter(c=>typeof c[1]=="string"),f=Object.fromEntries(l.slice(0,16).map(([c,d])=>[i(c),i(d)]));if(o==="refused")return new e(f.refusal??o,i(r.message),!1,f,void 0,!0);let u=new e(i(o),i(r.message),n===!0,f,typeof a=="string"?i(a):void 0);return Mg.add(u),u}},sa=e=>e.refused||Mg.has(e),qe=e=>new M("bad_reply",`the endpoint's reply is invalid: ${e}`,!0),Bo=(e,t,r={})=>new M("outcome_unknown",`${e}: ${t.message}`,!0,{...r,cause:t.details.cause??t.kind}),es=e=>e instanceof M?e:new M("signer_failed",`the signer has failed: ${e}`);function ho(e,t){try{e?.(t)}catch(r){queueMicrotask(()=>{throw r})}}var df=e=>e/2**32|0,pf=e=>e>>>0;function mf(e,t,r,o){let n=df(r),s=pf(r);e.setUint32(t,o?s:n,o),e.setUint32(t+4,o?n:s,o)}var bi=class{blockLen;outputLen;canXOF=!1;padOffset;isLE;buffer;view;finished=!1;length=0;pos=0;destroyed=!1;constructor(t,r,o,n){st(t,"blockLen"),st(r,"outputLen"),st(o,"padOffset"),Sg(n,"isLE"),this.blockLen=t,this.outputLen=r,this.padOffset=o,this.isLE=n,this.buffer=new Uint8Array(t),this.view=po(this.buffer)}update(t){$t(this),ot(t);let{view:r,buffer:o,blockLen:n}=this,s=t.length,a=!1;for(let i=0;i<s;){let l=Math.min(n-this.pos,s-i);if(l===n){if(s-i<2*n&&t.byteLength-i>=n){o.set(s===n?t:t.subarray(i,i+n)),this.process(r,0),o.fill(0),i+=n,a=!0;continue}let f=po(t);for(;n<=s-i;i+=n)this.process(f,i);a=!0;continue}o.set(i===0&&l===s?t:t.subarray(i,i+l),this.pos),this.pos+=l,i+=l,this.pos===n&&(this.process(r,0),this.pos=0,a=!0)}return this.length+=t.length,a&&this.roundClean(),this}digestInto(t){$t(this),co(t,this),this.finished=!0;let{buffer:r,view:o,blockLen:n,isLE:s}=this,{pos:a}=this;r[a++]=128,r.fill(0,a),this.padOffset>n-a&&(this.process(o,0),r.fill(0)),mf(o,n-8,this.length*8,s),this.process(o,0),this.roundClean();let i=this.outputLen,l=i/4,f=this.get();if(i%4||l>f.length)throw new Error("invalid outputLen");for(let u=0,c=0;u<l;u++,c+=4){let d=f[u];s?(t[c]=d,t[c+1]=d>>>8,t[c+2]=d>>>16,t[c+3]=d>>>24):(t[c]=d>>>24,t[c+1]=d>>>16,t[c+2]=d>>>8,t[c+3]=d)}}digest(){let{buffer:t,outputLen:r}=this;this.digestInto(t);let o=t.slice(0,r);return this.destroy(),o}_cloneIntoMeta(t){let{buffer:r,length:o,finished:n,destroyed:s,pos:a}=this;return t.destroyed=s,t.finished=n,t.length=o,t.pos=a,a&&t.buffer.set(r),t}clone(){return this._cloneInto()}};function Cd(e,t,r){let o=0;for(let n=2,s=0;s<e.length;n++){let a=2;for(;n%a;)a++;if(a===n){let i=t(n)%1*4294967296|0;e[s++]=i,o=(o<<5)-o+i|0}}if(o!==r)throw new Error("invalid SHA2 constants");return e}var _i=Cd(new Uint32Array(8),Math.sqrt,-1516613119);var ki=Uint32Array.from([1779033703,4089235720,3144134277,2227873595,1013904242,4271175723,2773480762,1595750129,1359893119,2917565137,2600822924,725511199,528734635,4215389547,1541459225,327033209]);var Lg=Cd(new Int32Array(64),Math.cbrt,-366505483),Pd=new Int32Array(new ArrayBuffer(64));function kS(e,t,r){e[t]=r>>>24,e[t+1]=r>>>16,e[t+2]=r>>>8,e[t+3]=r}function SS(e,t){let r=e[0],o=e[1],n=e[2],s=e[3],a=e[4],i=e[5],l=e[6],f=e[7],u=0,c=0;for(let d=0;d<64;d+=2){let p=d&15,g=t[p];if(d>=16){let k=t[p+1&15],w=t[p+14&15];g=(g+((k>>>7|k<<25)^(k>>>18|k<<14)^k>>>3)|0)+(t[p+9&15]+((w>>>17|w<<15)^(w>>>19|w<<13)^w>>>10)|0)|0,t[p]=g}u=((f+Lg[d]|0)+g|0)+(l^a&(i^l))|0,u=u+((a>>>6|a<<26)^(a>>>11|a<<21)^(a>>>25|a<<7))|0,c=((r>>>2|r<<30)^(r>>>13|r<<19)^(r>>>22|r<<10))+(r&o^n&(r^o))|0,f=l,l=i,i=a,a=s+u|0,s=n,n=o,o=r,r=u+c|0;let b=d+1&15,y=t[b];if(d>=16){let k=t[b+1&15],w=t[b+14&15];y=(y+((k>>>7|k<<25)^(k>>>18|k<<14)^k>>>3)|0)+(t[b+9&15]+((w>>>17|w<<15)^(w>>>19|w<<13)^w>>>10)|0)|0,t[b]=y}u=((f+Lg[d+1]|0)+y|0)+(l^a&(i^l))|0,u=u+((a>>>6|a<<26)^(a>>>11|a<<21)^(a>>>25|a<<7))|0,c=((r>>>2|r<<30)^(r>>>13|r<<19)^(r>>>22|r<<10))+(r&o^n&(r^o))|0,f=l,l=i,i=a,a=s+u|0,s=n,n=o,o=r,r=u+c|0}e[0]=r+e[0]|0,e[1]=o+e[1]|0,e[2]=n+e[2]|0,e[3]=s+e[3]|0,e[4]=a+e[4]|0,e[5]=i+e[5]|0,e[6]=l+e[6]|0,e[7]=f+e[7]|0}var Bd=class extends bi{S;constructor(t,r){super(64,t,8,!1);let o=new Int32Array(8);o.set(r),this.S=o}get(){return this.S}_cloneInto(t){return(t||=new this.constructor).S.set(this.S),this._cloneIntoMeta(t)}process(t,r){for(let o=0;o<16;o++,r+=4)Pd[o]=t.getInt32(r,!1);SS(this.S,Pd)}roundClean(){for(let t=0;t<16;t++)Pd[t]=0}destroy(){this.destroyed=!0,this.buffer.fill(0);for(let t=0;t<8;t++)this.S[t]=0}},xf=class extends Bd{constructor(){super(32,_i)}};var Ig=(()=>{let e=new Uint32Array(160),t=BigInt,r=t(2),o=t(3),n=t(2**32);for(let s=2,a=0;a<160;s++){let i=2;for(;s%i;)i++;if(i<s)continue;let l=t(s)<<t(192),f=t(Math.ceil(Math.cbrt(s)*2**40))<<t(24),u;do u=f,f=(r*u+l/(u*u))/o;while(f<u);e[a++]=Number(u/n),e[a++]=Number(u%n)}return e})(),hf=new Uint32Array(16),gf=new Uint32Array(16),vS=new Int32Array(16),Od=!1;function Fg(e,t,r){let o=e[0]|0,n=e[1]|0,s=e[2]|0,a=e[3]|0,i=e[4]|0,l=e[5]|0,f=e[6]|0,u=e[7]|0,c=e[8]|0,d=e[9]|0,p=e[10]|0,g=e[11]|0,b=e[12]|0,y=e[13]|0,k=e[14]|0,w=e[15]|0;for(let _=0;_<80;_++){let T=_&15;if(_>=16){let j=t[T+1&15],N=r[T+1&15],Z=t[T+14&15],Y=r[T+14&15],ee=j>>>1^N<<31^j>>>8^N<<24^j>>>7,oe=j<<31^N>>>1^j<<24^N>>>8^j<<25^N>>>7,te=Z>>>19^Y<<13^Z<<3^Y>>>29^Z>>>6,z=Z<<13^Y>>>19^Z>>>29^Y<<3^Z<<26^Y>>>6,P=r[T+9&15]+r[T]+(oe>>>0)+(z>>>0);t[T]=t[T+9&15]+t[T]+ee+te+(P/2**32|0),r[T]=P}let E=c>>>14^d<<18^c>>>18^d<<14^c<<23^d>>>9,R=c<<18^d>>>14^c<<14^d>>>18^c>>>9^d<<23,B=(w>>>0)+Ig[2*_+1]+r[T]+((y^d&(g^y))>>>0)+(R>>>0),$=k+Ig[2*_]+t[T]+(b^c&(p^b))+E,F=o>>>28^n<<4^o<<30^n>>>2^o<<25^n>>>7,L=o<<4^n>>>28^o>>>2^n<<30^o>>>7^n<<25,W=o&s^i&(o^s),D=n&a^l&(n^a);k=b,w=y,b=p,y=g,p=c,g=d;let H=(u>>>0)+B;c=f+$+(H/2**32|0)|0,d=H|0,f=i,u=l,i=s,l=a,s=o,a=n;let G=B+(L>>>0)+(D>>>0);o=$+F+W+(G/2**32|0)|0,n=G|0}let v=(e[1]>>>0)+(n>>>0);e[0]+=o+(v/2**32|0),e[1]=v,v=(e[3]>>>0)+(a>>>0),e[2]+=s+(v/2**32|0),e[3]=v,v=(e[5]>>>0)+(l>>>0),e[4]+=i+(v/2**32|0),e[5]=v,v=(e[7]>>>0)+(u>>>0),e[6]+=f+(v/2**32|0),e[7]=v,v=(e[9]>>>0)+(d>>>0),e[8]+=c+(v/2**32|0),e[9]=v,v=(e[11]>>>0)+(g>>>0),e[10]+=p+(v/2**32|0),e[11]=v,v=(e[13]>>>0)+(y>>>0),e[12]+=b+(v/2**32|0),e[13]=v,v=(e[15]>>>0)+(w>>>0),e[14]+=k+(v/2**32|0),e[15]=v}function Ug(e,t,r){if(r+4<=t)return e[r]<<24|e[r+1]<<16|e[r+2]<<8|e[r+3];let o=0;for(let n=0;n<4&&r+n<=t;n++)o|=(r+n<t?e[r+n]:128)<<24-8*n;return o}function AS(e,t,r,o,n,s,a){n.set(r);let i=t<112?128:256;for(let f=0;f<i;f+=128){for(let u=0;u<16;u++)s[u]=Ug(e,t,f+u*8),a[u]=Ug(e,t,f+u*8+4);f+128===i&&(a[15]=t*8),Fg(n,s,a)}let l=new Uint8Array(o);for(let f=0;f<o;f+=4)kS(l,f,n[f>>>2]);return l}function TS(e,t,r,o){let n=!Od,s=n?vS:new Int32Array(16),a=n?hf:new Uint32Array(16),i=n?gf:new Uint32Array(16);n&&(Od=!0);try{return AS(e,t,r,o,s,a,i)}finally{Be(s,a,i),n&&(Od=!1)}}function ES(e,t){let r=e.outputLen;return wi(e,239,(o,n)=>TS(o,n,t,r))}var Rd=class extends bi{S;constructor(t,r){super(128,t,16,!1),this.S=new Int32Array(r)}get(){return this.S}_cloneInto(t){return(t||=new this.constructor).S.set(this.S),this._cloneIntoMeta(t)}process(t,r){for(let o=0;o<16;o++,r+=8)hf[o]=t.getUint32(r),gf[o]=t.getUint32(r+4);Fg(this.S,hf,gf)}roundClean(){Be(hf,gf)}destroy(){this.destroyed=!0,Be(this.buffer,this.S)}},Md=class extends Rd{constructor(){super(64,ki)}};var aa=ES(Qn(()=>new Md,Rg(3)),ki);function ts(e,t,r=()=>{}){if(!Array.isArray(e))throw new TypeError(`"${t}" expected array, got type=${typeof e}`);for(let o=0;o<e.length;o++)r(e[o],`${t}[${o}]`);return e}var Lt=(e,t,r)=>ot(e,t,r),go=st;function nn(e,t="object"){if(e===null||typeof e!="object"||Array.isArray(e)||ArrayBuffer.isView(e)||Object.prototype.toString.call(e)!=="[object Object]")throw new TypeError(t==="object"?"expected valid options object":`"${t}" expected object, got type=${typeof e}`);return e}var Dg=(e,t)=>Object.prototype.hasOwnProperty.call(e,t);function Ee(e,t){let r=e;if(Dg(r,t))return e[t];if(t in r){for(let o=Object.getPrototypeOf(r);o!==null;o=Object.getPrototypeOf(o))if(Dg(o,t)){if(o===Object.prototype)return;throw new TypeError(`param "${String(t)}" is invalid: expected own property`)}}}function rs(e,t){if(typeof e!="function")throw new TypeError(`"${t}" is invalid: expected function, got ${typeof e}`);return e}var Ng=le,Id=(...e)=>he(...e),qg=e=>Re(e),Si=Jt,Ud=e=>mo(e),yf=BigInt(0),Ld=BigInt(1),CS=e=>e?`"${e}" `:"";function Ir(e,t=""){if(typeof e!="boolean")throw new TypeError(CS(t)+"expected boolean, got type="+typeof e);return e}function PS(e){if(typeof e=="bigint"){if(!sn(e))throw new RangeError("positive bigint expected, got "+e)}else go(e);return e}function vi(e,t=""){if(typeof e!="number"){let r=t&&`"${t}" `;throw new TypeError(r+"expected number, got type="+typeof e)}if(!Number.isSafeInteger(e)){let r=t&&`"${t}" `;throw new RangeError(r+"expected safe integer, got "+e)}}function Hg(e){if(typeof e!="string")throw new TypeError("hex string expected, got "+typeof e);return e===""?yf:BigInt("0x"+e)}function St(e){return Hg(le(e))}function Ur(e){return Hg(le(an(ot(e)).reverse()))}function Ro(e,t){if(st(t),t===0)throw new Error("zero output length is invalid");e=PS(e);let r=t*2,o=e.toString(16);if(o.length>r)throw new RangeError("number is too large");return Re(o.padStart(r,"0"))}function jg(e,t){return Ro(e,t).reverse()}function be(e,t){if(e=Lt(e),t=Lt(t),e.length!==t.length)return!1;let r=0;for(let o=0;o<e.length;o++)r|=e[o]^t[o];return r===0}function an(e){return Uint8Array.from(Lt(e))}function sn(e){return typeof e=="bigint"&&yf<=e}function Fd(e,t,r){return sn(e)&&sn(t)&&sn(r)&&t<=e&&e<r}function Dd(e,t,r,o){if(!Fd(t,r,o))throw new RangeError("expected valid "+e+": "+r+" <= n < "+o+", got "+t)}function Ai(e){if(e<yf)throw new Error("expected non-negative bigint, got "+e);return e===yf?0:e.toString(2).length}function $g(e,t){if(typeof e!="bigint")throw new TypeError('"n" expected bigint, got type='+typeof e);return go(t,"pos"),e>>BigInt(t)&Ld}var Wg=e=>(go(e,"n"),(Ld<<BigInt(e))-Ld);function xr(e,t={},r={},o="object"){nn(e,o),nn(t,"fields"),nn(r,"optFields");function n(a,i,l){let f=o==="object"?`param "${String(a)}"`:`"${o}.${String(a)}"`,u;if(!l&&i==="function")u=e[a];else try{u=Ee(e,a)}catch{throw new TypeError(`${f} is invalid: expected own property`)}if(l&&u===void 0)return;let c=typeof u;if(c!==i||u===null)throw new TypeError(`${f} is invalid: expected ${i}, got ${c}`)}let s=(a,i)=>Object.entries(a).forEach(([l,f])=>n(l,f,i));s(t,!1),s(r,!0)}var ct=BigInt(0),Ze=BigInt(1),os=BigInt(2),Gg=BigInt(3),bf=BigInt(4),Kg=BigInt(5),OS=BigInt(7),Xg=BigInt(8),BS=BigInt(9),Yg=BigInt(15),Zg=BigInt(16),Jg=BigInt("0x10000000000000000");function gt(e,t){if(t<=ct)throw new Error("mod: expected positive modulus, got "+t);let r=e%t;return r>=ct?r:t+r}function RS(e,t,r){if(r<=Ze)throw new Error("pow: expected modulus > 1, got "+r);if(typeof t!="bigint")throw new TypeError("invalid exponent: expected bigint, got "+typeof t);if(t<ct)throw new Error("invalid exponent, negatives unsupported");if(t===ct)return Ze;if(t===Ze)return e;let o=e%r;if(o<ct&&(o+=r),t<Jg){let i=Ze;for(;t>ct;)t&Ze&&(i=i*o%r),o=o*o%r,t>>=Ze;return i}let n=[];for(;t>ct;)n.push(Number(t&Yg)),t>>=bf;let s=new Array(16);s[0]=Ze,s[1]=o;for(let i=2;i<16;i++)s[i]=s[i-1]*o%r;let a=s[n[n.length-1]];for(let i=n.length-2;i>=0;i--){a=a*a%r,a=a*a%r,a=a*a%r,a=a*a%r;let l=n[i];l!==0&&(a=a*s[l]%r)}return a}function Qr(e,t,r){if(r<=Ze)throw new Error("pow2: expected modulus > 1, got "+r);if(t<ct)throw new Error("pow2: expected non-negative exponent, got "+t);let o=e;for(;t-- >ct;)o*=o,o%=r;return o}function Vg(e,t){if(e===ct)throw new Error("invert: expected non-zero number");if(t<=Ze)throw new Error("invert: expected modulus > 1, got "+t);let r=gt(e,t),o=t,n=ct,s=Ze;for(;r!==ct;){let i=o/r,l=o-r*i,f=n-s*i;o=r,r=l,n=s,s=f}if(o!==Ze)throw new Error("invert: does not exist");return gt(n,t)}function Nd(e,t,r){let o=e;if(!o.eql(o.sqr(t),r))throw new Error("Cannot find square root")}function qd(e,t){if((e&Ze)===ct)throw new Error(t+": expected odd modulus, got "+e)}function Qg(e,t){let r=e,o=(r.ORDER+Ze)/bf,n=r.pow(t,o);return Nd(r,n,t),n}function MS(e,t){let r=e,o=(r.ORDER-Kg)/Xg,n=r.mul(t,os),s=r.pow(n,o),a=r.mul(t,s),i=r.mul(r.mul(a,os),s),l=r.mul(a,r.sub(i,r.ONE));return Nd(r,l,t),l}function LS(e){let t=_f(e),r=ex(e),o=r(t,t.neg(t.ONE)),n=r(t,o),s=r(t,t.neg(o)),a=(e+OS)/Zg;return((i,l)=>{let f=i,u=f.pow(l,a),c=f.mul(u,o),d=f.mul(u,n),p=f.mul(u,s),g=f.eql(f.sqr(c),l),b=f.eql(f.sqr(d),l);u=f.cmov(u,c,g),c=f.cmov(p,d,b);let y=f.eql(f.sqr(c),l),k=f.cmov(u,c,y);return Nd(f,k,l),k})}function ex(e){if(e<Gg)throw new Error("sqrt is not defined for small field");qd(e,"tonelliShanks");let t=e-Ze,r=0;for(;t%os===ct;)t/=os,r++;let o=os,n=_f(e);for(;Ti(n,o)===1;)if(o++>1e3)throw new Error("Cannot find square root: probably non-prime P");if(r===1)return Qg;let s=n.pow(o,t),a=(t+Ze)/os;return function(l,f){let u=l;if(u.is0(f))return f;if(Ti(u,f)!==1)throw new Error("Cannot find square root");let c=r,d=u.mul(u.ONE,s),p=u.pow(f,t),g=u.pow(f,a);for(;!u.eql(p,u.ONE);){if(u.is0(p))throw new Error("Cannot find square root: probably non-prime P");let b=1,y=u.sqr(p);for(;!u.eql(y,u.ONE);)if(b++,y=u.sqr(y),b===c)throw new Error("Cannot find square root");let k=Ze<<BigInt(c-b-1),w=u.pow(d,k);c=b,d=u.sqr(w),p=u.mul(p,d),g=u.mul(g,w)}return g}}function IS(e){return qd(e,"Fp.sqrt"),e%bf===Gg?Qg:e%Xg===Kg?MS:e%Zg===BS?LS(e):ex(e)}var tx=(e,t)=>(gt(e,t)&Ze)===Ze,US=["create","isValid","is0","neg","inv","sqrt","sqr","eql","add","sub","mul","pow","div","addN","subN","mulN","sqrN"];function Mo(e){if(nn(e,"field"),typeof e.ORDER!="bigint")throw new TypeError('param "ORDER" is invalid: expected bigint, got '+typeof e.ORDER);vi(e.BYTES,"BYTES"),vi(e.BITS,"BITS");for(let t of US)rs(e[t],"field."+t);if(e.BYTES<1||e.BITS<1)throw new Error("invalid field: expected BYTES/BITS > 0");if(e.ORDER<=Ze)throw new Error("invalid field: expected ORDER > 1, got "+e.ORDER);return e}function rx(e,t,r){Mo(e);let o=e;if(typeof r!="bigint")throw new TypeError("invalid exponent: expected bigint, got "+typeof r);if(r<ct)throw new Error("invalid exponent, negatives unsupported");if(r===ct)return o.ONE;if(r===Ze)return t;if(r<Jg){let i=o.ONE,l=t;for(;r>ct;)r&Ze&&(i=o.mul(i,l)),l=o.sqr(l),r>>=Ze;return i}let n=[];for(;r>ct;)n.push(Number(r&Yg)),r>>=bf;let s=new Array(16);s[0]=o.ONE,s[1]=t;for(let i=2;i<16;i++)s[i]=o.mul(s[i-1],t);let a=s[n[n.length-1]];for(let i=n.length-2;i>=0;i--){a=o.sqr(o.sqr(o.sqr(o.sqr(a))));let l=n[i];l!==0&&(a=o.mul(a,s[l]))}return a}function ia(e,t,r=!1){Mo(e),ts(t,"nums"),Ir(r,"passZero");let o=e,n=new Array(t.length).fill(r?o.ZERO:void 0),s=t.reduce((i,l,f)=>o.is0(l)?i:(n[f]=i,o.mul(i,l)),o.ONE),a=o.inv(s);return t.reduceRight((i,l,f)=>o.is0(l)?i:(n[f]=o.mul(i,n[f]),o.mul(i,l)),a),n}function Ti(e,t){Mo(e);let r=e;qd(r.ORDER,"FpLegendre");let o=(r.ORDER-Ze)/os,n=r.pow(t,o),s=r.eql(n,r.ONE),a=r.eql(n,r.ZERO),i=r.eql(n,r.neg(r.ONE));if(!s&&!a&&!i)throw new Error("invalid Legendre symbol result");return s?1:a?0:-1}function FS(e,t){if(t!==void 0&&go(t),e<=ct)throw new Error("invalid n length: expected positive n, got "+e);if(t!==void 0&&t<1)throw new Error("invalid n length: expected positive bit length, got "+t);let r=Ai(e);if(t!==void 0&&t<r)throw new Error(`invalid n length: expected nBitLength (${t}) >= bitLen(n) (${r})`);let o=t!==void 0?t:r,n=Math.ceil(o/8);return{nBitLength:o,nByteLength:n}}var zg=new WeakMap,wf=class{ORDER;BITS;BYTES;isLE;ZERO=ct;ONE=Ze;_lengths;_mod;constructor(t,r={}){if(t<=Ze)throw new Error("invalid field: expected ORDER > 1, got "+t);let o;this.isLE=!1,xr(r,{},{BITS:"number",sqrt:"function",isLE:"boolean",allowedLengths:"object",modFromBytes:"boolean"});let n=Ee(r,"BITS"),s=Ee(r,"sqrt"),a=Ee(r,"isLE"),i=Ee(r,"allowedLengths"),l=Ee(r,"modFromBytes");typeof n=="number"&&(o=n),typeof s=="function"&&Object.defineProperty(this,"sqrt",{value:s,enumerable:!0}),typeof a=="boolean"&&(this.isLE=a),i&&(this._lengths=Object.freeze(i.slice())),typeof l=="boolean"&&(this._mod=l);let{nBitLength:f,nByteLength:u}=FS(t,o);if(u>2048)throw new Error("invalid field: expected ORDER of <= 2048 bytes");this.ORDER=t,this.BITS=f,this.BYTES=u,Object.freeze(this)}create(t){return gt(t,this.ORDER)}isValid(t){if(typeof t!="bigint")throw new TypeError("invalid field element: expected bigint, got "+typeof t);return ct<=t&&t<this.ORDER}is0(t){return t===ct}isValidNot0(t){return!this.is0(t)&&this.isValid(t)}isOdd(t){return(t&Ze)===Ze}neg(t){return gt(-t,this.ORDER)}eql(t,r){return t===r}sqr(t){return gt(t*t,this.ORDER)}add(t,r){return gt(t+r,this.ORDER)}sub(t,r){return gt(t-r,this.ORDER)}mul(t,r){return gt(t*r,this.ORDER)}pow(t,r){return RS(t,r,this.ORDER)}div(t,r){return gt(t*Vg(r,this.ORDER),this.ORDER)}sqrN(t){return t*t}addN(t,r){return t+r}subN(t,r){return t-r}mulN(t,r){return t*r}inv(t){return Vg(t,this.ORDER)}sqrt(t){let r=zg.get(this);return r||zg.set(this,r=IS(this.ORDER)),r(this,t)}toBytes(t){return this.isLE?jg(t,this.BYTES):Ro(t,this.BYTES)}fromBytes(t,r=!1){Lt(t),Ir(r,"skipValidation");let{_lengths:o,BYTES:n,isLE:s,ORDER:a,_mod:i}=this;if(o){if(t.length<1||!o.includes(t.length)||t.length>n)throw new Error("Field.fromBytes: expected "+o+" bytes, got "+t.length);let f=new Uint8Array(n);f.set(t,s?0:f.length-t.length),t=f}if(t.length!==n)throw new Error("Field.fromBytes: expected "+n+" bytes, got "+t.length);let l=s?Ur(t):St(t);if(i&&(l=gt(l,a)),!r&&!this.isValid(l))throw new Error("invalid field element: outside of range 0..ORDER");return l}invertBatch(t){return ia(this,t,!0)}cmov(t,r,o){return Ir(o,"condition"),o?r:t}};function _f(e,t={}){return Object.freeze(wf.prototype),new wf(e,t)}var $d=BigInt(0),Ei=BigInt(1),DS=BigInt(4),Hd=16,ox=128,NS=5,nx=2**31;function Ci(e){let t=e;if(typeof t!="function")throw new TypeError('"Point" expected constructor, got type='+typeof e);rs(t.fromAffine,"Point.fromAffine"),rs(t.fromBytes,"Point.fromBytes"),rs(t.fromHex,"Point.fromHex"),nn(t.BASE,"Point.BASE"),nn(t.ZERO,"Point.ZERO"),Mo(t.Fp),Mo(t.Fn)}function ax(e,t){Ci(e),ix(t,e);let r=ia(e.Fp,t.map(o=>o.Z));return t.map((o,n)=>e.fromAffine(o.toAffine(r[n])))}function qS(e,t,r=1){if(go(e,"windowSize"),e<r||e>t)throw new RangeError("invalid window size, expected ["+r+".."+t+"], got W="+e)}function HS(e,t){let r=e*(4*t+128);if(r>nx)throw new RangeError("invalid window size: table would need ~"+Math.ceil(r/2**20)+" MiB, max "+nx/2**20+" MiB")}function jS(e,t){if(e!==void 0){rs(e,"randomBytes");try{let r=e(t);if(!Si(r)||r.length!==t)return}catch{return}return e}}function ix(e,t){ts(e,"points"),e.forEach((r,o)=>{if(!(r instanceof t))throw new Error("invalid point at index "+o)})}function $S(e,t,r){if(!Array.isArray(e))throw new Error("array of scalars expected");e.forEach((o,n)=>{if(!(r===void 0?t.isValid(o):sn(o)&&o<r))throw new Error("invalid scalar at index "+n)})}var lx=new WeakMap;function jd(e){return lx.get(e)||1}function WS(e,t){let r=e.double(),o=[e];for(let n=1;n<t;n++)o.push(o[n-1].add(r));return o}function VS(e,t){let r=2**t,o=r/2,n=BigInt(r-1),s=[];for(;e>$d;){let a=0;e&Ei&&(a=Number(e&n),a>=o&&(a-=r),e-=BigInt(a)),s.push(a),e>>=Ei}return s}function zS(e,t,r){let o=2**t,n=o/2,s=BigInt(o-1),a=BigInt(t),i=[];for(let l=0;l<r;l++){let f=Number(e&s);e>>=a,f>n&&(f-=o,e+=Ei),i.push(f)}if(e!==$d)throw new Error("invalid wnaf");return i}function GS(e,t,r){let o=0;for(let s of r)o=Math.max(o,s.length);let n=e;for(let s=o-1;s>=0;s--){s!==o-1&&(n=n.double());for(let a=0;a<r.length;a++){let i=r[a][s];if(i){let l=t[a][Math.abs(i)-1>>1];n=n.add(i<0?l.negate():l)}}}return n}var kf=class{Point;BASE;ZERO;randomBytes;wnafPrecomputes=new WeakMap;baseCanBeBlinded;bits;constructor(t,r){Ci(t),this.randomBytes=jS(r,Hd),this.Point=t,this.BASE=t.BASE,this.ZERO=t.ZERO,this.bits=t.Fn.BITS}buildWnafTable(t,r,o){let n=Math.ceil(o/r)+1,s=2**(r-1),a=[],i=t;for(let l=0;l<n;l++){let f=i;for(let u=0;u<s;u++)a.push(f),f=f.add(i);i=a[a.length-1].double()}return{W:r,bits:o,windows:n,comp:a}}wnafCachedCT(t,r){let{W:o,windows:n,comp:s}=t,a=2**(o-1),i=zS(r,o,n),l=this.ZERO,f=this.BASE;for(let u=0;u<n;u++){let c=i[u],d=u*a,p=Math.abs(c)-1,g=s[d];for(let y=1;y<a;y++)g=y===p?s[d+y]:g;let b=g.negate();c===0?f=f.add(s[d]):l=l.add(c<0?b:g)}return{p:l,f}}getWnafPrecomputes(t,r,o,n){let s=this.wnafPrecomputes.get(r),a=s?.find(i=>i.W===t&&i.bits===o);return a||(a=this.buildWnafTable(r,t,o),typeof n=="function"&&(a={...a,comp:n(a.comp)}),s||(s=[],this.wnafPrecomputes.set(r,s)),s.push(a)),a}assertPoint(t){if(!(t instanceof this.Point))throw new TypeError('"point" expected Point instance, got type='+typeof t)}validateMulInput(t,r){if(this.assertPoint(t),!Fd(r,Ei,this.Point.Fn.ORDER))throw new Error("invalid scalar")}runCT(t,r,o,n){let s=jd(t);return s===1?this.fixedWindowCT(t,r,o):this.wnafCachedCT(this.getWnafPrecomputes(s,t,o,n),r)}mulCT(t,r,o){return this.validateMulInput(t,r),this.runCT(t,r,this.bits,o)}mulCTBlinded(t,r,o){if(this.validateMulInput(t,r),this.randomBytes===void 0)throw new Error("randomBytes is required for scalar blinding");let n=this.Point.Fn.BITS+ox,s=this.randomBytes(Hd);if(!Si(s)||s.length!==Hd)throw new Error("randomBytes returned invalid byte array");s[0]=s[0]&63|128;let a=r+St(s)*this.Point.Fn.ORDER;return this.runCT(t,a,n,o)}fixedWindowCT(t,r,o){let n=NS,s=1<<n,a=Wg(n),i=new Array(s);i[0]=this.ZERO;for(let u=1;u<s;u++)i[u]=i[u-1].add(t);let l=Math.ceil(o/n),f=this.ZERO;for(let u=l-1;u>=0;u--){if(u!==l-1)for(let p=0;p<n;p++)f=f.double();let c=Number(r>>BigInt(u*n)&a),d=i[0];for(let p=1;p<s;p++)d=p===c?i[p]:d;f=f.add(d)}return{p:f,f}}shouldBlind(t,r){return this.randomBytes===void 0?!1:r===Ei?!0:t!==this.BASE?!1:(this.baseCanBeBlinded===void 0&&(this.baseCanBeBlinded=this.mulUnsafe(this.BASE,this.Point.Fn.ORDER).is0()),this.baseCanBeBlinded)}mulSecret(t,r,o,n){return this.shouldBlind(t,o)?this.mulCTBlinded(t,r,n):this.mulCT(t,r,n)}mulUnsafe(t,r,o){if(this.assertPoint(t),!sn(r))throw new Error("invalid scalar");let n=jd(t);if(n===1||r>=this.Point.Fn.ORDER)return KS(this.Point,[t],[r],!0);let s=this.getWnafPrecomputes(n,t,this.bits,o);return this.wnafCachedCT(s,r).p}setWindowSize(t,r){this.assertPoint(t),qS(r,this.bits);let o=Math.ceil((this.bits+ox)/r)+1;HS(o*2**(r-1),this.Point.Fp.BYTES),lx.set(t,r),this.wnafPrecomputes.delete(t)}hasWindowSize(t){return jd(t)!==1}};function KS(e,t,r,o=!1){if(Ci(e),ix(t,e),Ir(o,"allowOversized"),$S(r,e.Fn,o?e.Fn.ORDER**DS:void 0),t.length!==r.length)throw new Error("arrays of points and scalars must have equal length");let n=t.map(a=>WS(a,4)),s=r.map(a=>VS(a,4));return GS(e.ZERO,n,s)}function sx(e,t,r){if(t){if(t.ORDER!==e)throw new Error("Field.ORDER must match order: Fp == p, Fn == n");return Mo(t),t}else return _f(e,{isLE:r})}function fx(e,t,r={},o){if(e!=="weierstrass"&&e!=="edwards")throw new Error('expected curve type "weierstrass" or "edwards"');if(o===void 0&&(o=e==="edwards"),!t||typeof t!="object")throw new Error(`expected valid ${e} CURVE object`);xr(r);let n=e==="weierstrass"?"b":"d",s={};for(let l of["p","n","h","Gx","Gy","a",n]){let f=Ee(t,l);f!==void 0&&(s[l]=f)}for(let l of["p","n","h"]){let f=s[l];if(!(sn(f)&&f!==$d))throw new Error(`CURVE.${l} must be positive bigint`)}let a=sx(s.p,Ee(r,"Fp"),o),i=sx(s.n,Ee(r,"Fn"),o);for(let l of["Gx","Gy","a",n])if(!a.isValid(s[l]))throw new Error(`CURVE.${l} must be valid field element of CURVE.Fp`);return t=Object.freeze({...t,...s}),{CURVE:t,Fp:a,Fn:i}}function ux(e,t){return function(o){let n=e(o);return{secretKey:n,publicKey:t(n)}}}var Sf=BigInt(0),Pi=BigInt(1),vf=BigInt(2),XS=BigInt(4),cx=BigInt(8);function YS(e,t,r,o){let n=e.sqr(r),s=e.sqr(o),a=e.add(e.mul(t.a,n),s),i=e.add(e.ONE,e.mul(t.d,e.mul(n,s)));return e.eql(a,i)}function Af(e,t={}){xr(t,{},{FpFnLE:"boolean"},"extraOpts");let r=t,o=fx("edwards",e,r,Ee(r,"FpFnLE")),{Fp:n,Fn:s}=o,a=o.CURVE,{h:i}=a;if(Ti(n,a.a)!==1)throw new Error("edwards: CURVE.a must be a square in Fp for complete addition formulas");if(Ti(n,a.d)!==-1)throw new Error("edwards: CURVE.d must be a non-square in Fp for complete addition formulas");xr(r,{},{uvRatio:"function",randomBytes:"function"});let l=Ee(r,"randomBytes")??Ud,f=Ee(r,"uvRatio"),u=vf<<BigInt(n.BYTES*8)-Pi;if(!n.isLE)throw new RangeError("edwards: Fp must be little-endian");if(n.ORDER>=u>>Pi)throw new RangeError("edwards: Fp needs a spare top bit for the sign of x, use wider Fp");function c(v){if(!n.isOdd)throw new Error("Field does not have .isOdd()");return n.isOdd(v)}let d=f===void 0?(v,_)=>{try{return{isValid:!0,value:n.sqrt(n.div(v,_))}}catch{return{isValid:!1,value:Sf}}}:f;if(!YS(n,a,a.Gx,a.Gy))throw new Error("bad curve params: generator point");let p=n.eql(a.a,n.neg(n.ONE))?v=>n.neg(v):n.eql(a.a,n.ONE)?v=>v:v=>n.mul(a.a,v);function g(v,_,T=!1){let E=T?Pi:Sf;return Dd("coordinate "+v,_,E,n.ORDER),_}function b(v){if(!(v instanceof y))throw new Error("EdwardsPoint expected")}class y{static BASE=new y(a.Gx,a.Gy,n.ONE,n.mul(a.Gx,a.Gy));static ZERO=new y(n.ZERO,n.ONE,n.ONE,n.ZERO);static Fp=n;static Fn=s;X;Y;Z;T;constructor(_,T,E,R){this.X=g("x",_),this.Y=g("y",T),this.Z=g("z",E,!0),this.T=g("t",R),Object.freeze(this)}static CURVE(){return a}static fromAffine(_){if(_ instanceof y)throw new Error("extended point not allowed");let{x:T,y:E}=_||{};return g("x",T),g("y",E),new y(T,E,n.ONE,n.mul(T,E))}static fromBytes(_,T=!1){let E=n.BYTES,{a:R,d:B}=a;_=an(Lt(_,E,"point")),Ir(T,"zip215");let $=an(_),F=_[E-1];$[E-1]=F&-129;let L=Ur($),W=T?u:n.ORDER;Dd("point.y",L,Sf,W);let D=n.sqr(L),H=n.sub(D,n.ONE),G=n.sub(n.mulN(B,D),R),{isValid:j,value:N}=d(H,G);if(!j)throw new RangeError("bad point: invalid y coordinate");let Z=c(N),Y=(F&128)!==0;if(!T&&n.is0(N)&&Y)throw new RangeError("bad point: x=0 and x_0=1");return Y!==Z&&(N=n.neg(N)),y.fromAffine({x:N,y:T?n.create(L):L})}static fromHex(_,T=!1){return y.fromBytes(qg(_),T)}get x(){return this.toAffine().x}get y(){return this.toAffine().y}precompute(_=6,T=!0){return Ir(T,"isLazy"),w.setWindowSize(this,_),T||this.multiply(vf),this}assertValidity(){let _=this,{a:T,d:E}=a;if(_.is0())throw new RangeError("bad point: ZERO");let{X:R,Y:B,Z:$,T:F}=_,L=n.sqr(R),W=n.sqr(B),D=n.sqr($),H=n.sqr(D),G=n.mul(L,T),j=n.mul(n.add(G,W),D),N=n.add(H,n.mul(E,n.mul(L,W)));if(!n.eql(j,N))throw new RangeError("bad point: equation left != right (1)");let Z=n.mul(R,B),Y=n.mul($,F);if(!n.eql(Z,Y))throw new RangeError("bad point: equation left != right (2)")}equals(_){b(_);let{X:T,Y:E,Z:R}=this,{X:B,Y:$,Z:F}=_,L=n.mul(T,F),W=n.mul(B,R),D=n.mul(E,F),H=n.mul($,R);return n.eql(L,W)&&n.eql(D,H)}is0(){return this.equals(y.ZERO)}negate(){return new y(n.neg(this.X),this.Y,this.Z,n.neg(this.T))}double(){let{X:_,Y:T,Z:E}=this,R=n.sqr(_),B=n.sqr(T),$=n.mul(n.sqr(E),vf),F=p(R),L=n.addN(_,T),W=n.sub(n.subN(n.sqr(L),R),B),D=n.addN(F,B),H=n.subN(D,$),G=n.subN(F,B),j=n.mul(W,H),N=n.mul(D,G),Z=n.mul(W,G),Y=n.mul(H,D);return new y(j,N,Y,Z)}add(_){b(_);let{d:T}=a,{X:E,Y:R,Z:B,T:$}=this,{X:F,Y:L,Z:W,T:D}=_,H=n.mul(E,F),G=n.mul(R,L),j=n.mul(n.mulN($,T),D),N=n.mul(B,W),Z=n.sub(n.subN(n.mulN(n.addN(E,R),n.addN(F,L)),H),G),Y=n.subN(N,j),ee=n.addN(N,j),oe=n.sub(G,p(H)),te=n.mul(Z,Y),z=n.mul(ee,oe),P=n.mul(Z,oe),C=n.mul(Y,ee);return new y(te,z,C,P)}subtract(_){return b(_),this.add(_.negate())}multiply(_){if(!s.isValidNot0(_))throw new RangeError("invalid scalar: expected 1 <= sc < curve.n");let{p:T,f:E}=w.mulSecret(this,_,i,k);return k([T,E])[0]}multiplyUnsafe(_){if(!s.isValid(_))throw new RangeError("invalid scalar: expected 0 <= sc < curve.n");return _===Sf?y.ZERO:this.is0()||_===Pi?this:w.mulUnsafe(this,_,k)}isSmallOrder(){return this.clearCofactor().is0()}isTorsionFree(){return w.mulUnsafe(this,a.n).is0()}toAffine(_){let T=this,E=_;if(E!=null&&typeof E!="bigint")throw new TypeError('"invertedZ" expected bigint, got type='+typeof E);let{X:R,Y:B,Z:$}=T,F=T.is0();E==null&&(E=F?n.create(cx):n.inv($));let L=n.mul(R,E),W=n.mul(B,E),D=n.mul($,E);if(F)return{x:n.ZERO,y:n.ONE};if(!n.eql(D,n.ONE))throw new Error("invZ was invalid");return{x:L,y:W}}clearCofactor(){return i===Pi?this:i===vf?this.double():i===XS?this.double().double():i===cx?this.double().double().double():this.multiplyUnsafe(i)}toBytes(){let{x:_,y:T}=this.toAffine(),E=n.toBytes(T);return E[E.length-1]|=c(_)?128:0,E}toHex(){return Ng(this.toBytes())}toString(){return`<Point ${this.is0()?"ZERO":this.toHex()}>`}}let k=v=>ax(y,v),w=new kf(y,l);return w.bits>=6&&y.BASE.precompute(6),Object.freeze(y.prototype),Object.freeze(y),y}function Tf(e,t,r={}){if(Ci(e),typeof t!="function")throw new Error('"hash" function param is required');let o=t,n=r;xr(n,{},{adjustScalarBytes:"function",randomBytes:"function",domain:"function",prehash:"function",zip215:"boolean",mapToCurve:"function",toMontgomery:"function",toMontgomerySecret:"function"});let s=Ee(n,"prehash"),{BASE:a,Fp:i,Fn:l}=e;if(!l.isLE)throw new RangeError("eddsa: Fn must be little-endian");let f=o.outputLen,u=2*i.BYTES;if(f!==void 0&&(vi(f,"hash.outputLen"),f!==u))throw new Error(`hash.outputLen must be ${u}, got ${f}`);let c=Ee(n,"randomBytes")??Ud,d=Ee(n,"toMontgomery"),p=Ee(n,"toMontgomerySecret"),g=Ee(n,"adjustScalarBytes"),b=g===void 0?j=>j:g,y=Ee(n,"domain"),k=y===void 0?(j,N,Z)=>{if(Ir(Z,"phflag"),N.length||Z)throw new Error("Contexts/pre-hash are not supported");return j}:y;function w(j){return l.create(Ur(j))}function v(j){let N=L.secretKey;Lt(j,L.secretKey,"secretKey");let Z=Lt(o(j),2*N,"hashedSecretKey"),Y=b(Z.slice(0,N)),ee=Z.slice(N,2*N),oe=w(Y);return{head:Y,prefix:ee,scalar:oe}}function _(j){let{head:N,prefix:Z,scalar:Y}=v(j),ee=a.multiply(Y),oe=ee.toBytes();return{head:N,prefix:Z,scalar:Y,point:ee,pointBytes:oe}}function T(j){return _(j).pointBytes}function E(j=Uint8Array.of(),...N){let Z=Id(...N);return w(o(k(Z,Lt(j,void 0,"context"),!!s)))}function R(j,N,Z={}){xr(Z,{},{},"options"),j=an(Lt(j,void 0,"message"));let Y=Ee(Z,"context");Y!==void 0&&(Y=an(Lt(Y,void 0,"context"))),s&&(j=s(j));let{prefix:ee,scalar:oe,pointBytes:te}=_(N),z=E(Y,ee,j),P=a.multiply(z).toBytes(),C=E(Y,P,te,j),J=l.create(z+C*oe);if(!l.isValid(J))throw new Error("sign failed: invalid s");let q=Id(P,l.toBytes(J));return Lt(q,L.signature,"result")}let B={zip215:Ee(n,"zip215")};function $(j,N,Z,Y=B){xr(Y);let ee=Ee(Y,"context"),oe=Ee(Y,"zip215"),te=oe===void 0?!!B.zip215:oe,z=L.signature;j=an(Lt(j,z,"signature")),N=Lt(N,void 0,"message"),Z=an(Lt(Z,L.publicKey,"publicKey")),te!==void 0&&Ir(te,"zip215"),k(Uint8Array.of(),ee===void 0?Uint8Array.of():Lt(ee,void 0,"context"),!!s),s&&(N=s(N));let P=z/2,C=j.subarray(0,P),J=Ur(j.subarray(P,z)),q,ye,Oe;try{q=e.fromBytes(Z,te),ye=e.fromBytes(C,te),Oe=a.multiplyUnsafe(J)}catch{return!1}if(!te&&q.isSmallOrder())return!1;let me=E(ee,C,Z,N);return ye.add(q.multiplyUnsafe(me)).subtract(Oe).clearCofactor().is0()}let F=i.BYTES,L={secretKey:F,publicKey:F,signature:2*F,seed:F};function W(j){return j=j===void 0?c(L.seed):j,Lt(j,L.seed,"seed")}function D(j){return Si(j)&&j.length===L.secretKey}function H(j,N){N!==void 0&&Ir(N,"zip215");try{return!!e.fromBytes(j,N===void 0?B.zip215:N)}catch{return!1}}let G={getExtendedPublicKey:_,randomSecretKey:W,isValidSecretKey:D,isValidPublicKey:H,toMontgomery(j){if(d===void 0)throw new Error("Montgomery conversion is not supported for this curve");return d(e.fromBytes(j))},toMontgomerySecret(j){if(p===void 0)throw new Error("Montgomery conversion is not supported for this curve");return p(j)}};return Object.freeze(L),Object.freeze(G),Object.freeze({keygen:ux(W,T),getPublicKey:T,sign:R,verify:$,utils:G,Point:e,lengths:L})}var Wd=BigInt(1),dx=BigInt(2);var ZS=BigInt(5),JS=BigInt(8),Vd=BigInt("0x7fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffed"),QS={p:Vd,n:BigInt("0x1000000000000000000000000000000014def9dea2f79cd65812631a5cf5d3ed"),h:JS,a:BigInt("0x7fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffec"),d:BigInt("0x52036cee2b6ffe738cc740797779e89800700a4d4141d8ab75eb4dca135978a3"),Gx:BigInt("0x216936d3cd6e53fec0a4e231fdd6dc5c692cc7609525a7b2c9562d608f25d51a"),Gy:BigInt("0x6666666666666666666666666666666666666666666666666666666666666658")};function ev(e){let t=BigInt(10),r=BigInt(20),o=BigInt(40),n=BigInt(80),s=Vd,i=e*e%s*e%s,l=Qr(i,dx,s)*i%s,f=Qr(l,Wd,s)*e%s,u=Qr(f,ZS,s)*f%s,c=Qr(u,t,s)*u%s,d=Qr(c,r,s)*c%s,p=Qr(d,o,s)*d%s,g=Qr(p,n,s)*p%s,b=Qr(g,n,s)*p%s,y=Qr(b,t,s)*u%s;return{pow_p_5_8:Qr(y,dx,s)*e%s,b2:i}}function hx(e){return e[0]&=248,e[31]&=127,e[31]|=64,e}var px=BigInt("19681161376707505956807079304988542015446066515923890162744021073123829784752");function tv(e,t){let r=Vd,o=gt(t*t*t,r),n=gt(o*o*t,r),s=ev(e*n).pow_p_5_8,a=gt(e*o*s,r),i=gt(t*a*a,r),l=a,f=gt(a*px,r),u=i===e,c=i===gt(-e,r),d=i===gt(-e*px,r);return u&&(a=l),(c||d)&&(a=f),tx(a,r)&&(a=gt(-a,r)),{isValid:u||c,value:a}}var zd=Af(QS,{uvRatio:tv}),mx=zd.Fp;function rv(e){let{y:t}=e;return mx.toBytes(mx.div(Wd+t,Wd-t))}function ov(e){let t=zd.Fp.BYTES;return ot(e,t),hx(aa(e.subarray(0,t))).slice(0,t)}function nv(e){return Tf(zd,aa,Object.assign({adjustScalarBytes:hx,toMontgomery:rv,toMontgomerySecret:ov,zip215:!0},e))}var ln=nv({});var Ef=(()=>{let e="0123456789abcdefea489fd61c02b753b8c052fdae3671947931dcbe265a40f8905724afe1bc683d2c6a0b834d75fe19c51fed4a0763928bdb7ec13950f4862a6fe9b308c2d714a5a2847615fb9e3cd0",t=new Uint8Array(256);for(let r=0;r<256;r++)t[r]=parseInt(e[r%160],16);return t})();var Cf=on;var Pf=class{S;buffer;buffer32;words;finished=!1;destroyed=!1;length=0;pos=0;blockLen;outputLen;canXOF=!1;constructor(t,r,o){st(t),st(r),this.blockLen=t,this.outputLen=r,this.buffer=new Uint8Array(t),this.words=o||Uint32Array,this.buffer32=new this.words(this.buffer.buffer,0,t>>>2)}update(t){$t(this),ot(t);let{blockLen:r,buffer:o,buffer32:n}=this,s=t.length,a=t.byteOffset,i=t.buffer;for(let l=0;l<s;){this.pos===r&&(Cf(n),this.compress(n,0,!1),Cf(n),this.pos=0);let f=Math.min(r-this.pos,s-l),u=a+l;if(na&&f===r&&!(u%4)&&l+f<s){let c=new this.words(i,u,Math.floor((s-l)/4));for(let d=0;l+r<s;d+=n.length,l+=r)this.length+=r,this.compress(c,d,!1);continue}o.set(l===0&&f===s?t:t.subarray(l,l+f),this.pos),this.pos+=f,this.length+=f,l+=f}return this}digestInto(t){if($t(this),co(t,this),t.byteOffset&3)throw new RangeError('"output" expected 4-byte aligned byteOffset, got '+t.byteOffset);let{pos:r,buffer32:o}=this;this.finished=!0,this.buffer.fill(0,r),Cf(o),this.compress(o,0,!0),Cf(o);let n=this.get(),s=t===this.buffer?o:yi(t),a=Math.floor(this.outputLen/4);for(let u=0;u<a;u++)s[u]=Cg(n[u]);let i=this.outputLen%4;if(!i)return;let l=a*4,f=n[a];for(let u=0;u<i;u++)t[l+u]=f>>>8*u}digest(){let{buffer:t,outputLen:r}=this;this.digestInto(t);let o=t.slice(0,r);return this.destroy(),o}_cloneInto(t){let{buffer:r,length:o,finished:n,destroyed:s,outputLen:a,pos:i}=this;return t||=new this.constructor({dkLen:a}),this.S&&t.S.set(this.S),t.buffer.set(r),t.destroyed=s,t.finished=n,t.length=o,t.pos=i,t.outputLen=a,t}clone(){return this._cloneInto()}};var yr={CHUNK_START:1,CHUNK_END:2,PARENT:4,ROOT:8,KEYED_HASH:16,DERIVE_KEY_CONTEXT:32,DERIVE_KEY_MATERIAL:64},ns=_i.slice(),sv=new Int32Array(ns),av=["dkLen","key","context"],Oi=on;function la(e,t,r,o,n,s,a,i,l){n|=0,s|=0,a|=0,i|=0;let f=r[0]|0,u=r[1]|0,c=r[2]|0,d=r[3]|0,p=r[4]|0,g=r[5]|0,b=r[6]|0,y=r[7]|0,k=1779033703,w=-1150833019,v=1013904242,_=-1521486534,T=n,E=s,R=a,B=i,$=e[t]|0,F=e[t+1]|0,L=e[t+2]|0,W=e[t+3]|0,D=e[t+4]|0,H=e[t+5]|0,G=e[t+6]|0,j=e[t+7]|0,N=e[t+8]|0,Z=e[t+9]|0,Y=e[t+10]|0,ee=e[t+11]|0,oe=e[t+12]|0,te=e[t+13]|0,z=e[t+14]|0,P=e[t+15]|0;for(let C=0,J=0;C<4;C++)f=(f+$|0)+p|0,u=(u+L|0)+g|0,c=(c+D|0)+b|0,d=(d+G|0)+y|0,T^=f,T=T>>>16|T<<16,E^=u,E=E>>>16|E<<16,R^=c,R=R>>>16|R<<16,B^=d,B=B>>>16|B<<16,k=k+T|0,w=w+E|0,v=v+R|0,_=_+B|0,p^=k,p=p>>>12|p<<20,g^=w,g=g>>>12|g<<20,b^=v,b=b>>>12|b<<20,y^=_,y=y>>>12|y<<20,f=(f+F|0)+p|0,u=(u+W|0)+g|0,c=(c+H|0)+b|0,d=(d+j|0)+y|0,T^=f,T=T>>>8|T<<24,E^=u,E=E>>>8|E<<24,R^=c,R=R>>>8|R<<24,B^=d,B=B>>>8|B<<24,k=k+T|0,w=w+E|0,v=v+R|0,_=_+B|0,p^=k,p=p>>>7|p<<25,g^=w,g=g>>>7|g<<25,b^=v,b=b>>>7|b<<25,y^=_,y=y>>>7|y<<25,f=(f+N|0)+g|0,u=(u+Y|0)+b|0,c=(c+oe|0)+y|0,d=(d+z|0)+p|0,B^=f,B=B>>>16|B<<16,T^=u,T=T>>>16|T<<16,E^=c,E=E>>>16|E<<16,R^=d,R=R>>>16|R<<16,v=v+B|0,_=_+T|0,k=k+E|0,w=w+R|0,g^=v,g=g>>>12|g<<20,b^=_,b=b>>>12|b<<20,y^=k,y=y>>>12|y<<20,p^=w,p=p>>>12|p<<20,f=(f+Z|0)+g|0,u=(u+ee|0)+b|0,c=(c+te|0)+y|0,d=(d+P|0)+p|0,B^=f,B=B>>>8|B<<24,T^=u,T=T>>>8|T<<24,E^=c,E=E>>>8|E<<24,R^=d,R=R>>>8|R<<24,v=v+B|0,_=_+T|0,k=k+E|0,w=w+R|0,g^=v,g=g>>>7|g<<25,b^=_,b=b>>>7|b<<25,y^=k,y=y>>>7|y<<25,p^=w,p=p>>>7|p<<25,C<3&&(f=(f+L|0)+p|0,u=(u+W|0)+g|0,c=(c+j|0)+b|0,d=(d+D|0)+y|0,T^=f,T=T>>>16|T<<16,E^=u,E=E>>>16|E<<16,R^=c,R=R>>>16|R<<16,B^=d,B=B>>>16|B<<16,k=k+T|0,w=w+E|0,v=v+R|0,_=_+B|0,p^=k,p=p>>>12|p<<20,g^=w,g=g>>>12|g<<20,b^=v,b=b>>>12|b<<20,y^=_,y=y>>>12|y<<20,f=(f+G|0)+p|0,u=(u+Y|0)+g|0,c=(c+$|0)+b|0,d=(d+te|0)+y|0,T^=f,T=T>>>8|T<<24,E^=u,E=E>>>8|E<<24,R^=c,R=R>>>8|R<<24,B^=d,B=B>>>8|B<<24,k=k+T|0,w=w+E|0,v=v+R|0,_=_+B|0,p^=k,p=p>>>7|p<<25,g^=w,g=g>>>7|g<<25,b^=v,b=b>>>7|b<<25,y^=_,y=y>>>7|y<<25,f=(f+F|0)+g|0,u=(u+oe|0)+b|0,c=(c+Z|0)+y|0,d=(d+P|0)+p|0,B^=f,B=B>>>16|B<<16,T^=u,T=T>>>16|T<<16,E^=c,E=E>>>16|E<<16,R^=d,R=R>>>16|R<<16,v=v+B|0,_=_+T|0,k=k+E|0,w=w+R|0,g^=v,g=g>>>12|g<<20,b^=_,b=b>>>12|b<<20,y^=k,y=y>>>12|y<<20,p^=w,p=p>>>12|p<<20,f=(f+ee|0)+g|0,u=(u+H|0)+b|0,c=(c+z|0)+y|0,d=(d+N|0)+p|0,B^=f,B=B>>>8|B<<24,T^=u,T=T>>>8|T<<24,E^=c,E=E>>>8|E<<24,R^=d,R=R>>>8|R<<24,v=v+B|0,_=_+T|0,k=k+E|0,w=w+R|0,g^=v,g=g>>>7|g<<25,b^=_,b=b>>>7|b<<25,y^=k,y=y>>>7|y<<25,p^=w,p=p>>>7|p<<25,J=$,$=W,W=oe,oe=ee,ee=J,J=F,F=D,D=te,te=P,P=J,J=L,L=Y,Y=Z,Z=H,H=J,J=G,G=j,j=z,z=N,N=J);l&&(o[8]=k^r[0],o[9]=w^r[1],o[10]=v^r[2],o[11]=_^r[3],o[12]=T^r[4],o[13]=E^r[5],o[14]=R^r[6],o[15]=B^r[7]),o[0]=f^k,o[1]=u^w,o[2]=c^v,o[3]=d^_,o[4]=p^T,o[5]=g^E,o[6]=b^R,o[7]=y^B}var iv=new Int32Array(24),Gd=!1;function gx(e,t,r,o){let n=0,s=8;for(;n+4<=r;n+=4,s++){let a=t+n;o[s]=e[a]|e[a+1]<<8|e[a+2]<<16|e[a+3]<<24}if(n<r){let a=0;for(let i=0;n<r;n++,i+=8)a|=e[t+n]<<i;o[s++]=a}for(;s<24;s++)o[s]=0}function lv(e,t,r){let o=yr.CHUNK_START,n=sv,s=0;if(na&&t>64&&!(e.byteOffset&3)){let l=new Int32Array(e.buffer,e.byteOffset,t>>>2);for(;t-s>64;s+=64,o=0,n=r)la(l,s>>>2,n,r,0,0,64,o,!1)}else for(;t-s>64;s+=64,o=0,n=r)gx(e,s,64,r),la(r,8,n,r,0,0,64,o,!1);let a=t-s;gx(e,s,a,r),la(r,8,n,r,0,0,a,o|yr.CHUNK_END|yr.ROOT,!1);let i=new Uint8Array(32);for(let l=0;l<8;l++){let f=r[l],u=l*4;i[u]=f,i[u+1]=f>>>8,i[u+2]=f>>>16,i[u+3]=f>>>24}return i}function fv(e,t){let r=!Gd,o=r?iv:new Int32Array(24);r&&(Gd=!0);try{return lv(e,t,o)}finally{for(let n=0;n<24;n++)o[n]=0;r&&(Gd=!1)}}var Kd=class e extends Pf{canXOF=!0;chunkPos=0;chunksDone=0;flags=0;IV;state;stack=[];posOut=0;bufferOut32=new Int32Array(16);bufferOut;chunkOut=0;enableXOF=!0;constructor(t,r=0){let o=t===void 0?void 0:Jn({},t,"opts",av);super(64,o===void 0||o.dkLen===void 0?32:o.dkLen,Int32Array);let n=o?.key,s=o?.context,a=s!==void 0;if(n!==void 0){if(a)throw new Error('cannot use both "key" and "context"');ot(n,32,"key");let i=xi(n);this.IV=yi(i),on(this.IV),this.flags=r|yr.KEYED_HASH}else if(a){ot(s,void 0,"context");let i=s,l=new e({dkLen:32},yr.DERIVE_KEY_CONTEXT).update(i).digest();this.IV=yi(l),on(this.IV),this.flags=r|yr.DERIVE_KEY_MATERIAL}else this.IV=ns,this.flags=r;this.state=new Int32Array(8),this.state.set(this.IV),this.bufferOut=Ag(this.bufferOut32)}get(){return[]}set(){}compress(t,r=0,o=!1){let n=this.flags;this.chunkPos||(n|=yr.CHUNK_START),(this.chunkPos===15||o)&&(n|=yr.CHUNK_END),o||(this.pos=this.blockLen);let s=this.chunksDone;if(la(t,r,this.state,this.state,pf(s),df(s),this.pos,n,!1),this.chunkPos+=1,this.chunkPos===16||o){let{IV:a,stack:i,buffer32:l}=this,f=this.state,u;for(let d=this.chunksDone+1;o||!(d&1);d=Math.floor(d/2)){let p=i.pop();if(!p)break;l.set(p,0),l.set(f,8),f.set(a),la(l,0,f,f,0,0,64,this.flags|yr.PARENT,!1),u&&Be(u),u=p}this.chunksDone++,this.chunkPos=0,i.push(f);let c=u||new Int32Array(8);c.set(a),this.state=c}this.pos=0}_cloneInto(t){let r=!!t&&t.finished&&!t.destroyed;t=super._cloneInto(t);let{IV:o,flags:n,state:s,chunkPos:a,posOut:i,chunkOut:l,stack:f,chunksDone:u}=this;return t.state.set(s),t.stack=f.map(c=>Int32Array.from(c)),o===ns?(t.IV!==ns&&Be(t.IV),t.IV=ns):t.IV===ns?t.IV=o.slice():t.IV.set(o),t.flags=n,t.chunkPos=a,t.chunksDone=u,t.posOut=i,t.chunkOut=l,t.enableXOF=this.enableXOF,this.finished?t.bufferOut32.set(this.bufferOut32):r&&Be(t.bufferOut32),t}destroy(){this.destroyed=!0,Be(this.state,this.buffer32,this.bufferOut32),this.IV!==ns&&Be(this.IV),Be(...this.stack)}b2CompressOut(){let{state:t,pos:r,flags:o,buffer32:n,bufferOut32:s}=this,a=this.chunkOut++,i=pf(a),l=df(a);Oi(n),la(n,0,t,s,i,l,r,o,!0),Oi(n),Oi(s),this.posOut=0}finish(){if(this.finished)return;this.finished=!0,this.buffer.fill(0,this.pos);let t=this.flags|yr.ROOT;this.stack.length?(t|=yr.PARENT,Oi(this.buffer32),this.compress(this.buffer32,0,!0),Oi(this.buffer32),this.chunksDone=0,this.pos=this.blockLen):t|=(this.chunkPos?0:yr.CHUNK_START)|yr.CHUNK_END,this.flags=t,this.posOut=this.blockLen}writeInto(t){$t(this,!1),ot(t),this.finish();let{blockLen:r,bufferOut:o}=this;for(let n=0,s=t.length;n<s;){this.posOut>=r&&this.b2CompressOut();let a=Math.min(r-this.posOut,s-n);if(this.posOut===0&&a===r)t.set(o,n);else for(let i=0;i<a;i++)t[n+i]=o[this.posOut+i];this.posOut+=a,n+=a}return t}xofInto(t){if(!this.enableXOF)throw new Error("no XOF after digest()");return this.writeInto(t)}xof(t){return this.xofInto(new Uint8Array(rn(t,"bytes")))}digestInto(t){if(co(t,this),this.finished)throw new Error("digest() was already called");this.enableXOF=!1,this.writeInto(t.length===this.outputLen?t:t.subarray(0,this.outputLen)),this.destroy()}digest(){return $t(this),cf(this)}},xo=wi(Bg(e=>new Kd(e)),1024,fv,!0);var Zd=e=>Object.freeze(e());function vx(e){return e instanceof Uint8Array||ArrayBuffer.isView(e)&&e.constructor.name==="Uint8Array"&&"BYTES_PER_ELEMENT"in e&&e.BYTES_PER_ELEMENT===1}function Jd(e){if(!vx(e))throw new TypeError("Uint8Array expected")}function uv(e,t){return Array.isArray(t)?t.length===0?!0:e?t.every(r=>typeof r=="string"):t.every(r=>Number.isSafeInteger(r)):!1}function cv(e){if(typeof e!="function")throw new TypeError("function expected");return!0}function fa(e,t){if(typeof t!="string")throw new TypeError(`${e}: string expected`);return!0}function Of(e,t="number"){if(typeof e!="number")throw new TypeError(`${t}: expected number, got ${typeof e}`);if(!Number.isSafeInteger(e))throw new RangeError(`${t}: expected safe integer, got ${e}`)}function xx(e,t){if(!uv(!1,t))throw new TypeError(`${e}: array of numbers expected`)}function dv(...e){let t=s=>s,r=(s,a)=>i=>s(a(i)),o=e.map(s=>s.encode).reduceRight(r,t),n=e.map(s=>s.decode).reduce(r,t);return{encode:o,decode:n}}function pv(...e){return dv(...e)}var mv=(()=>{let e=[];for(let t=0;t<40;t++)e.push(2**t);return e})();function yx(e,t=e.length){let r=new Array(t);for(let o=0;o<t;o++)r[o]=e[o];return r}var wx=(()=>{try{let e=new TextDecoder;return e.decode(Uint8Array.of(65,48,43,127))==="A0+\x7F"?e:void 0}catch{return}})(),Xd=8192;function hv(e){let t=e.length;if(wx!==void 0&&t>=12)return wx.decode(e);if(t<=Xd)return String.fromCharCode.apply(null,e);let r="";for(let o=0;o<t;o+=Xd)r+=String.fromCharCode.apply(null,e.subarray(o,o+Xd));return r}function Ax(e){if(Of(e),e<=0||e>8)throw new RangeError("radix2: bits should be in (0..8]");let t=mv[e]-1;return{encode:r=>{Jd(r);let o=r.length,n=new Uint8Array(Math.ceil(o*8/e)),s=0,a=0,i=0;for(let l=0;l<o;)for(l+2<o?(s=s<<24|r[l]<<16|r[l+1]<<8|r[l+2],a+=24,l+=3):(s=(s<<8|r[l])&65535,a+=8,l++);a-=e,n[i++]=s>>a&t,!(a<e););return a>0&&(n[i]=s<<e-a&t),n},decode:r=>{let o=r.length,n=new Uint8Array(Math.floor(o*e/8)),s=0,a=0,i=0;for(let l=0;l<o;l++)for(s=(s<<e|r[l])&65535,a+=e;a>=8;a-=8)n[i++]=s>>a-8&255;if(s=s<<8-a&255,a>=e)throw new Error("Excess padding");if(s>0)throw new Error(`Non-zero padding: ${s}`);return n}}}function Tx(e,t){let r=e.length;if(r>128)throw new Error("alphabet: max 128 letters");let o=new Uint8Array(r),n=new Int8Array(128).fill(-1);for(let s=0;s<r;s++){let a=e.charCodeAt(s);if(e.codePointAt(s)!==a||a>127)throw new Error("alphabet: single-char ASCII letters only");o[s]=a,n[a]=s}if(t!==void 0)for(let s of Object.keys(t)){let a=s.charCodeAt(0),i=n[t[s].charCodeAt(0)];if(s.length!==1||a>127||i===void 0||i===-1)throw new Error(`alphabet: invalid alias ${s}`);n[a]=i}return{encode:s=>{let a=new Uint8Array(s.length);for(let i=0;i<s.length;i++){let l=s[i],f=o[l];if(f===void 0)throw new Error(`alphabet.encode: invalid digit ${l}`);a[i]=f}return hv(a)},decode:s=>{fa("decode",s);let a=s.length,i=new Uint8Array(a);for(let l=0;l<a;l++){let f=s.charCodeAt(l),u=f<128?n[f]:-1;if(u===-1)throw new Error(`Unknown letter "${s[l]}". Allowed: ${e}`);i[l]=u}return i}}}function gv(e,t="="){return Of(e),fa("padding",t),{encode(r){for(;r.length*e%8;)r+=t;return r},decode(r){fa("decode",r);let o=r.length;if(o*e%8)throw new Error("padding: invalid length");for(;o>0&&r[o-1]===t;o--)if((o-1)*e%8===0)throw new Error("padding: excess padding");return r.slice(0,o)}}}function bx(e){return cv(e),function(...t){try{return e.apply(null,t)}catch{}}}var xv=typeof Uint8Array.from([]).toBase64=="function"&&typeof Uint8Array.fromBase64=="function",yv=/[\t\n\f\r ]/,wv=(e,t)=>{fa("base64",e);let r=t?"base64url":"base64";if(e.length>0&&yv.test(e))throw new Error("invalid base64");return Uint8Array.fromBase64(e,{alphabet:r,lastChunkHandling:"strict"})},bv=Zd(()=>pv(Ax(6),Tx("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"),gv(6)));var Ex=Zd(()=>xv?{encode(e){return Jd(e),e.toBase64()},decode(e){return wv(e,!1)}}:bv);var Yd=Tx("qpzry9x8gf2tvdw0s3jn54khce6mua7l"),_v=/^[\x21-\x60\x7b-\x7e]+$/;function _x(e,t){for(let r=0;r<t.length;r++){let o=t.charCodeAt(r);if(o<33||o>126)throw new Error(`${e}: printable ASCII expected`)}}function kv(e){let t=e.length,r=new Uint8Array(t);for(let o=0;o<t;o++){let n=e[o];if(n<0||n>=32)throw new Error(`alphabet.encode: invalid digit ${n}`);r[o]=n}return r}var kx=[996825010,642813549,513874426,1027748829,705979059];function Bi(e){let t=e>>25,r=(e&33554431)<<5;for(let o=0;o<kx.length;o++)(t>>o&1)===1&&(r^=kx[o]);return r}function Sx(e,t,r=1){let o=e.length,n=1;for(let a=0;a<o;a++){let i=e.charCodeAt(a);if(i<33||i>126)throw new Error(`Invalid prefix (${e})`);n=Bi(n)^i>>5}n=Bi(n);for(let a=0;a<o;a++)n=Bi(n)^e.charCodeAt(a)&31;for(let a of t)n=Bi(n)^a;for(let a=0;a<6;a++)n=Bi(n);n^=r;let s=new Uint8Array(6);for(let a=0;a<6;a++)s[a]=n>>>5*(5-a)&31;return Yd.encode(s)}function Sv(e){let t=e==="bech32"?1:734539939,r=Ax(5),o=c=>{Jd(c);let d=c.length,p=new Array(Math.ceil(d*8/5)),g=0,b=0,y=0;for(let k=0;k<d;k++)for(g=g<<8|c[k],b+=8;b>=5;b-=5)p[y++]=g>>b-5&31;return b>0&&(p[y]=g<<5-b&31),p},n=c=>{xx("radix2.decode",c);let d=c.length,p=new Uint8Array(d);for(let g=0;g<d;g++){let b=c[g];if(b<0||b>=32)throw new Error(`convertRadix2: invalid word=${b}`);p[g]=b}return r.decode(p)},s=bx(n);function a(c,d,p=90){fa("bech32.encode prefix",c),p!==!1&&Of(p,"limit"),vx(d)&&(d=yx(d)),xx("bech32.encode",d);let g=c.length;if(g===0)throw new TypeError(`Invalid prefix length ${g}`);let b=g+7+d.length;if(p!==!1&&b>p)throw new TypeError(`Length ${b} exceeds limit ${p}`);_x("bech32.encode prefix",c);let y=c.toLowerCase(),k=Sx(y,d,t);return`${y}1${Yd.encode(kv(d))}${k}`}function i(c,d=90){fa("bech32.decode input",c),d!==!1&&Of(d,"limit");let p=c.length;if(p<8||d!==!1&&p>d)throw new TypeError(`invalid string length ${p}, expected (8..${d})`);let g=c.toLowerCase();if(c!==g&&!_v.test(c))throw _x("bech32.decode input",c),new Error("mixed-case string not allowed");let b=g.lastIndexOf("1");if(b===0||b===-1)throw new Error('invalid separator "1"');let y=g.slice(0,b),k=g.slice(b+1);if(k.length<6)throw new Error("invalid data length");let w=Yd.decode(k),v=yx(w,w.length-6),_=Sx(y,v,t);if(!k.endsWith(_))throw new Error(`Invalid checksum in ${c}`);return{prefix:y,words:v}}let l=bx(i);function f(c,d=90){let{prefix:p,words:g}=i(c,d);return{prefix:p,words:g,bytes:n(g)}}function u(c,d){return a(c,o(d))}return{encode:a,decode:i,encodeFromBytes:u,decodeToBytes:f,decodeUnsafe:l,fromWords:n,fromWordsUnsafe:s,toWords:o}}var Ri=Zd(()=>Sv("bech32m"));var vv="302e020100300506032b657004220420";function Cx(e){try{let{createPrivateKey:t,sign:r}=process.getBuiltinModule("node:crypto"),o=t({key:Buffer.from(he(Re(vv),e).buffer),format:"der",type:"pkcs8"});return n=>new Uint8Array(r(null,n,o))}catch{return}}function Fr(e){for(let t=Object.getPrototypeOf(e);t!==Object.prototype;t=Object.getPrototypeOf(t))for(let[r,{value:o,get:n,set:s}]of Object.entries(Object.getOwnPropertyDescriptors(t)))r==="constructor"||Object.hasOwn(e,r)||(typeof o=="function"?Object.defineProperty(e,r,{value:o.bind(e),configurable:!0,writable:!0}):n&&!s&&Object.defineProperty(e,r,{get:n.bind(e),configurable:!0}))}var Ae=(e,t)=>xo(t,{context:We(e)}),Se=(e,t)=>Uint8Array.from({length:e},(r,o)=>Number(BigInt(t)>>BigInt(8*o)&255n)),ua=class e{#e;#t;publicKey;constructor(t){Fr(this),this.#e=t,this.publicKey=ln.getPublicKey(t)}static make(){return new e(ln.utils.randomSecretKey())}static import(t){return new e(ca(t,"a secret key"))}export(){return le(this.#e)}address(t){return pa(this.publicKey,t)}sign(t){return this.#t??=Cx(this.#e)??(r=>ln.sign(r,this.#e)),this.#t(t)}};function ca(e,t){if(typeof e!="string"||!/^(0x)?[0-9a-f]{64}$/i.test(e))throw new M("invalid_value",`${t} has 64 hex digits`);return Re(e.slice(-64))}function Qt(e){if(Jt(e?.publicKey)&&e.publicKey.length===32&&typeof e.sign=="function")return Uint8Array.from(e.publicKey);throw new M("invalid_value","a signer has a `publicKey` of 32 bytes and a function `sign`, as a `Key` has")}async function da(e,t,r){let[o,n]=[Ae(t,r),Qt(e)],s=await e.sign(o.slice(),{domain:t,record:r.slice()}),a=()=>Jt(s)&&s.length===64&&ln.verify(s,o,n,{zip215:!1});if(!(e instanceof ua)&&!a())throw new M("bad_signature","the signer's signature does not fit its public key; nothing was sent");return he(r,s)}var pa=(e,t)=>at(Ae("smt 2026-11-20 account address",e),t),Mi={value:"smt",development:"smtdev",test:"smttest"},at=(e,t)=>Ri.encode(t,Ri.toWords(e));function ue(e,t){let r=typeof e=="string"?Ri.decodeUnsafe(e):void 0,o=r&&Ri.fromWordsUnsafe(r.words);if(!r||!o||o.length!==32)throw new M("bad_address","this is no address: is it mistyped?");if(!Object.values(Mi).includes(r.prefix))throw new M("bad_address","this is no address, and may be a secret key: an address begins with smt1, smttest1 or smtdev1");if(t!==void 0&&r.prefix!==t)throw new M("bad_address",`the address belongs to another network: this one's addresses begin with ${t}1`);return o}var fn=e=>e.slice(0,Math.max(e.lastIndexOf("1"),0)).toLowerCase();function Qd(e,t,r="newer_version"){if(t>1)throw new M(r,`${e} has format version ${t}, but this release reads version 1: install a newer release`)}function ep(e){try{return Object(JSON.parse(e))}catch{return{}}}var Av=e=>Number(/^smt[- ]\S+ (\d+)\r?(\n|$)/.exec(e)?.[1]??ep(e).version??1);function un(e,t){let r;try{r=localStorage.getItem(e)}catch{return}if(r===null)return;let o=`this browser's item "${e}"`;if(Qd(o,Av(r)),!t.test(r))throw new M("damaged",`${o} is damaged`);return r}var Tv=["Object","Uint8Array","RegExp","Date","Error","Map","Set","WeakMap","WeakSet","ArrayBuffer","SharedArrayBuffer","DataView","Promise","URL","HTMLElement","Int8Array","Uint8ClampedArray","Int16Array","Uint16Array","Int32Array","Uint32Array","Float32Array","Float64Array","BigInt64Array","BigUint64Array","Tagged","Number","String","Boolean","BigInt","Symbol"];function tp(e){if(e===null)return"null";if(e===void 0)return"undefined";if(e===!0||e===!1)return"boolean";let t=typeof e;if(t==="string"||t==="number"||t==="bigint"||t==="symbol")return t;if(t==="function")return"Function";if(Array.isArray(e))return"Array";if(e instanceof Uint8Array)return"Uint8Array";if(e.constructor===Object)return"Object";let r=Ev(e);return r||"Object"}function Ev(e){let t=Object.prototype.toString.call(e).slice(8,-1);if(Tv.includes(t))return t}var U=class{constructor(t,r,o){this.major=t,this.majorEncoded=t<<5,this.name=r,this.terminal=o}toString(){return`Type[${this.major}].${this.name}`}compare(t){return this.major<t.major?-1:this.major>t.major?1:0}static equals(t,r){return t===r||t.major===r.major&&t.name===r.name}};U.uint=new U(0,"uint",!0);U.negint=new U(1,"negint",!0);U.bytes=new U(2,"bytes",!0);U.string=new U(3,"string",!0);U.array=new U(4,"array",!1);U.map=new U(5,"map",!1);U.tag=new U(6,"tag",!1);U.float=new U(7,"float",!0);U.false=new U(7,"false",!0);U.true=new U(7,"true",!0);U.null=new U(7,"null",!0);U.undefined=new U(7,"undefined",!0);U.break=new U(7,"break",!0);var ne=class{constructor(t,r,o){this.type=t,this.value=r,this.encodedLength=o,this.encodedBytes=void 0,this.byteValue=void 0}toString(){return`Token[${this.type}].${this.value}`}};var ma=class{constructor(){this.home=new Uint8Array(2048),this.buf=this.home,this.pos=0,this.start=0,this.segs=[],this.segLen=0}reset(){this.buf.length>this.home.length&&this.buf.length<=65536&&(this.home=this.buf),this.buf=this.home,this.pos=0,this.start=0,this.segs.length>0&&(this.segs=[],this.segLen=0)}grow(t){let r=this.pos-this.start;if(this.buf.length>=262144)r>0&&(this.segs.push(this.buf.subarray(this.start,this.pos)),this.segLen+=r),this.buf=new Uint8Array(t>262144?t:262144),this.pos=0,this.start=0;else{let o=this.buf.length*2;for(;o<r+t;)o*=2;let n=new Uint8Array(o);n.set(this.buf.subarray(this.start,this.pos)),this.buf=n,this.pos=r,this.start=0}}pushByte(t){this.pos>=this.buf.length&&this.grow(1),this.buf[this.pos++]=t}pushArr(t){let r=t.length;this.pos+r>this.buf.length&&this.grow(r);let o=this.buf,n=this.pos;for(let s=0;s<r;s++)o[n++]=t[s];this.pos=n}pushBytes(t){let r=t.length;if(r>=1024){this.pos>this.start&&(this.segs.push(this.buf.subarray(this.start,this.pos)),this.segLen+=this.pos-this.start),this.segs.push(t),this.segLen+=r,this.start=this.pos;return}this.pos+r>this.buf.length&&this.grow(r);let o=this.buf,n=this.pos;if(r<16)for(let s=0;s<r;s++)o[n++]=t[s];else o.set(t,n),n+=r;this.pos=n}push(t){Array.isArray(t)?this.pushArr(t):this.pushBytes(t)}toBytes(t=!1){let r;if(this.segs.length===0)r=new Uint8Array(this.buf.subarray(this.start,this.pos));else{r=new Uint8Array(this.segLen+(this.pos-this.start));let o=0;for(let n of this.segs)r.set(n,o),o+=n.length;r.set(this.buf.subarray(this.start,this.pos),o)}return t&&this.reset(),r}},ss=class{constructor(t){this.dest=t,this.cursor=0}reset(){this.cursor=0}pushByte(t){if(this.cursor>=this.dest.length)throw new Error("write out of bounds, destination buffer is too small");this.dest[this.cursor++]=t}push(t){if(this.cursor+t.length>this.dest.length)throw new Error("write out of bounds, destination buffer is too small");this.dest.set(t,this.cursor),this.cursor+=t.length}pushArr(t){let r=t.length;if(this.cursor+r>this.dest.length)throw new Error("write out of bounds, destination buffer is too small");let o=this.dest,n=this.cursor;for(let s=0;s<r;s++)o[n++]=t[s];this.cursor=n}pushBytes(t){this.push(t)}toBytes(t=!1){let r=this.dest.subarray(0,this.cursor);return t&&this.reset(),r}};var ce="CBOR decode error:",Dr="CBOR encode error:",Li=[];Li[23]=1;Li[24]=2;Li[25]=3;Li[26]=5;Li[27]=9;function Lo(e,t,r){if(e.length-t<r)throw new Error(`${ce} not enough data for type`)}var xt=[24,256,65536,4294967296,BigInt("18446744073709551616")];function wr(e,t,r){Lo(e,t,1);let o=e[t];if(r.strict===!0&&o<xt[0])throw new Error(`${ce} integer encoded in more bytes than necessary (strict decode)`);return o}function br(e,t,r){Lo(e,t,2);let o=e[t]<<8|e[t+1];if(r.strict===!0&&o<xt[1])throw new Error(`${ce} integer encoded in more bytes than necessary (strict decode)`);return o}function _r(e,t,r){Lo(e,t,4);let o=e[t]*16777216+(e[t+1]<<16)+(e[t+2]<<8)+e[t+3];if(r.strict===!0&&o<xt[2])throw new Error(`${ce} integer encoded in more bytes than necessary (strict decode)`);return o}function kr(e,t,r){Lo(e,t,8);let o=e[t]*16777216+(e[t+1]<<16)+(e[t+2]<<8)+e[t+3],n=e[t+4]*16777216+(e[t+5]<<16)+(e[t+6]<<8)+e[t+7],s=(BigInt(o)<<BigInt(32))+BigInt(n);if(r.strict===!0&&s<xt[3])throw new Error(`${ce} integer encoded in more bytes than necessary (strict decode)`);if(s<=Number.MAX_SAFE_INTEGER)return Number(s);if(r.allowBigInt===!0)return s;throw new Error(`${ce} integers outside of the safe integer range are not supported`)}function Px(e,t,r,o){return new ne(U.uint,wr(e,t+1,o),2)}function Ox(e,t,r,o){return new ne(U.uint,br(e,t+1,o),3)}function Bx(e,t,r,o){return new ne(U.uint,_r(e,t+1,o),5)}function Rx(e,t,r,o){return new ne(U.uint,kr(e,t+1,o),9)}function yo(e,t){return vt(e,0,t.value)}function vt(e,t,r){if(r<xt[0]){let o=Number(r);e.pushByte(t|o)}else if(r<xt[1]){let o=Number(r);e.pushArr([t|24,o])}else if(r<xt[2]){let o=Number(r);e.pushArr([t|25,o>>>8,o&255])}else if(r<xt[3]){let o=Number(r);e.pushArr([t|26,o>>>24&255,o>>>16&255,o>>>8&255,o&255])}else{let o=BigInt(r);if(o<xt[4]){let n=[t|27,0,0,0,0,0,0,0],s=Number(o&BigInt(4294967295)),a=Number(o>>BigInt(32)&BigInt(4294967295));n[8]=s&255,s=s>>8,n[7]=s&255,s=s>>8,n[6]=s&255,s=s>>8,n[5]=s&255,n[4]=a&255,a=a>>8,n[3]=a&255,a=a>>8,n[2]=a&255,a=a>>8,n[1]=a&255,e.pushArr(n)}else throw new Error(`${Dr} encountered BigInt larger than allowable range`)}}yo.encodedSize=function(t){return vt.encodedSize(t.value)};vt.encodedSize=function(t){if(t<xt[0])return 1;if(t<xt[1])return 2;if(t<xt[2])return 3;if(t<xt[3])return 5;if(t>=xt[4])throw new Error(`${Dr} encountered BigInt larger than allowable range`);return 9};yo.compareTokens=function(t,r){return t.value<r.value?-1:t.value>r.value?1:0};function Mx(e,t,r,o){return new ne(U.negint,-1-wr(e,t+1,o),2)}function Lx(e,t,r,o){return new ne(U.negint,-1-br(e,t+1,o),3)}function Ix(e,t,r,o){return new ne(U.negint,-1-_r(e,t+1,o),5)}var rp=BigInt(-1),Ux=BigInt(1);function Fx(e,t,r,o){let n=kr(e,t+1,o);if(typeof n!="bigint"){let s=-1-n;if(s>=Number.MIN_SAFE_INTEGER)return new ne(U.negint,s,9)}if(o.allowBigInt!==!0)throw new Error(`${ce} integers outside of the safe integer range are not supported`);return new ne(U.negint,rp-BigInt(n),9)}function Bf(e,t){let r=t.value,o=typeof r=="bigint"?r*rp-Ux:r*-1-1;vt(e,t.type.majorEncoded,o)}Bf.encodedSize=function(t){let r=t.value,o=typeof r=="bigint"?r*rp-Ux:r*-1-1;if(o<xt[0])return 1;if(o<xt[1])return 2;if(o<xt[2])return 3;if(o<xt[3])return 5;if(o>=xt[4])throw new Error(`${Dr} encountered BigInt larger than allowable range`);return 9};Bf.compareTokens=function(t,r){return t.value<r.value?1:t.value>r.value?-1:0};var Nx=globalThis.process&&!globalThis.process.browser&&globalThis.Buffer&&typeof globalThis.Buffer.isBuffer=="function",Pv=new TextEncoder;function op(e){return Nx&&globalThis.Buffer.isBuffer(e)}function qx(e){return e instanceof Uint8Array?op(e)?new Uint8Array(e.buffer,e.byteOffset,e.byteLength):e:Uint8Array.from(e)}var Ov=24,Bv=200,Ii=Nx?e=>e.length>=Ov?globalThis.Buffer.from(e):Dx(e):e=>e.length>=Bv?Pv.encode(e):Dx(e),wo=e=>Uint8Array.from(e);function ha(e,t){if(op(e)&&op(t))return e.compare(t);for(let r=0;r<e.length;r++)if(e[r]!==t[r])return e[r]<t[r]?-1:1;return 0}function Dx(e){let t=[],r=0;for(let o=0;o<e.length;o++){let n=e.charCodeAt(o);n<128?t[r++]=n:n<2048?(t[r++]=n>>6|192,t[r++]=n&63|128):(n&64512)===55296&&o+1<e.length&&(e.charCodeAt(o+1)&64512)===56320?(n=65536+((n&1023)<<10)+(e.charCodeAt(++o)&1023),t[r++]=n>>18|240,t[r++]=n>>12&63|128,t[r++]=n>>6&63|128,t[r++]=n&63|128):(n>=55296&&n<=57343&&(n=65533),t[r++]=n>>12|224,t[r++]=n>>6&63|128,t[r++]=n&63|128)}return t}function Ui(e,t,r,o){Lo(e,t,r+o);let n=e.slice(t+r,t+r+o);return new ne(U.bytes,n,r+o)}function Hx(e,t,r,o){return Ui(e,t,1,r)}function jx(e,t,r,o){return Ui(e,t,2,wr(e,t+1,o))}function $x(e,t,r,o){return Ui(e,t,3,br(e,t+1,o))}function Wx(e,t,r,o){return Ui(e,t,5,_r(e,t+1,o))}function Vx(e,t,r,o){let n=kr(e,t+1,o);if(typeof n=="bigint")throw new Error(`${ce} 64-bit integer bytes lengths not supported`);return Ui(e,t,9,n)}function Rf(e){return e.encodedBytes===void 0&&(e.encodedBytes=U.equals(e.type,U.string)?Ii(e.value):e.value),e.encodedBytes}function ga(e,t){let r=Rf(t);vt(e,t.type.majorEncoded,r.length),e.push(r)}ga.encodedSize=function(t){let r=Rf(t);return vt.encodedSize(r.length)+r.length};ga.compareTokens=function(t,r){return Rv(Rf(t),Rf(r))};function Rv(e,t){return e.length<t.length?-1:e.length>t.length?1:ha(e,t)}var zx=new TextDecoder("utf-8",{ignoreBOM:!0}),Lv=new TextDecoder("utf-8",{ignoreBOM:!0,fatal:!0}),Iv=32;function Uv(e,t,r,o){if(r-t<Iv){let s="";for(let a=t;a<r;a++){let i=e[a];if(i&128)return o.rejectInvalidUtf8===!0?Gx(e,t,r):zx.decode(e.subarray(t,r));s+=String.fromCharCode(i)}return s}return o.rejectInvalidUtf8===!0?Gx(e,t,r):zx.decode(e.subarray(t,r))}function Gx(e,t,r){try{return Lv.decode(e.subarray(t,r))}catch{throw new Error(`${ce} invalid UTF-8 in text string`)}}function Fi(e,t,r,o,n){let s=r+o;Lo(e,t,s);let a=new ne(U.string,Uv(e,t+r,t+s,n),s);return n.retainStringBytes===!0&&(a.byteValue=e.slice(t+r,t+s)),a}function Kx(e,t,r,o){return Fi(e,t,1,r,o)}function Xx(e,t,r,o){return Fi(e,t,2,wr(e,t+1,o),o)}function Yx(e,t,r,o){return Fi(e,t,3,br(e,t+1,o),o)}function Zx(e,t,r,o){return Fi(e,t,5,_r(e,t+1,o),o)}function Jx(e,t,r,o){let n=kr(e,t+1,o);if(typeof n=="bigint")throw new Error(`${ce} 64-bit integer string lengths not supported`);return Fi(e,t,9,n,o)}var Qx=ga;function xa(e,t,r,o){return new ne(U.array,o,r)}function ey(e,t,r,o){return xa(e,t,1,r)}function ty(e,t,r,o){return xa(e,t,2,wr(e,t+1,o))}function ry(e,t,r,o){return xa(e,t,3,br(e,t+1,o))}function oy(e,t,r,o){return xa(e,t,5,_r(e,t+1,o))}function ny(e,t,r,o){let n=kr(e,t+1,o);if(typeof n=="bigint")throw new Error(`${ce} 64-bit integer array lengths not supported`);return xa(e,t,9,n)}function sy(e,t,r,o){if(o.allowIndefinite===!1)throw new Error(`${ce} indefinite length items not allowed`);return xa(e,t,1,1/0)}function Mf(e,t){vt(e,U.array.majorEncoded,t.value)}Mf.compareTokens=yo.compareTokens;Mf.encodedSize=function(t){return vt.encodedSize(t.value)};function ya(e,t,r,o){return new ne(U.map,o,r)}function ay(e,t,r,o){return ya(e,t,1,r)}function iy(e,t,r,o){return ya(e,t,2,wr(e,t+1,o))}function ly(e,t,r,o){return ya(e,t,3,br(e,t+1,o))}function fy(e,t,r,o){return ya(e,t,5,_r(e,t+1,o))}function uy(e,t,r,o){let n=kr(e,t+1,o);if(typeof n=="bigint")throw new Error(`${ce} 64-bit integer map lengths not supported`);return ya(e,t,9,n)}function cy(e,t,r,o){if(o.allowIndefinite===!1)throw new Error(`${ce} indefinite length items not allowed`);return ya(e,t,1,1/0)}function Lf(e,t){vt(e,U.map.majorEncoded,t.value)}Lf.compareTokens=yo.compareTokens;Lf.encodedSize=function(t){return vt.encodedSize(t.value)};function dy(e,t,r,o){return new ne(U.tag,r,1)}function py(e,t,r,o){return new ne(U.tag,wr(e,t+1,o),2)}function my(e,t,r,o){return new ne(U.tag,br(e,t+1,o),3)}function hy(e,t,r,o){return new ne(U.tag,_r(e,t+1,o),5)}function gy(e,t,r,o){return new ne(U.tag,kr(e,t+1,o),9)}function If(e,t){vt(e,U.tag.majorEncoded,t.value)}If.compareTokens=yo.compareTokens;If.encodedSize=function(t){return vt.encodedSize(t.value)};var Uf=20,Ff=21,Df=22,Nf=23;function yy(e,t,r,o){if(o.allowUndefined===!1)throw new Error(`${ce} undefined values are not supported`);return o.coerceUndefinedToNull===!0?new ne(U.null,null,1):new ne(U.undefined,void 0,1)}function wy(e,t,r,o){if(o.allowIndefinite===!1)throw new Error(`${ce} indefinite length items not allowed`);return new ne(U.break,void 0,1)}function np(e,t,r){if(r){if(r.allowNaN===!1&&Number.isNaN(e))throw new Error(`${ce} NaN values are not supported`);if(r.allowInfinity===!1&&(e===1/0||e===-1/0))throw new Error(`${ce} Infinity values are not supported`)}return new ne(U.float,e,t)}function by(e,t,r,o){return np(qf(e,t+1),3,o)}function _y(e,t,r,o){return np(Hf(e,t+1),5,o)}function ky(e,t,r,o){return np(Ay(e,t+1),9,o)}function Di(e,t,r){let o=t.value;if(o===!1)e.pushByte(U.float.majorEncoded|Uf);else if(o===!0)e.pushByte(U.float.majorEncoded|Ff);else if(o===null)e.pushByte(U.float.majorEncoded|Df);else if(o===void 0)U.equals(t.type,U.break)||e.pushByte(U.float.majorEncoded|Nf);else{let n,s=!1;(!r||r.float64!==!0)&&(sp(o),n=qf(At,1),o===n||Number.isNaN(o)?(At[0]=249,e.pushBytes(At.slice(0,3)),s=!0):(ap(o),n=Hf(At,1),o===n&&(At[0]=250,e.pushBytes(At.slice(0,5)),s=!0))),s||(vy(o),n=Ay(At,1),At[0]=251,e.pushBytes(At.slice(0,9)))}}Di.encodedSize=function(t,r){let o=t.value;if(o===void 0)return U.equals(t.type,U.break)?0:1;if(o===!1||o===!0||o===null)return 1;if(!r||r.float64!==!0){sp(o);let n=qf(At,1);if(o===n||Number.isNaN(o))return 3;if(ap(o),n=Hf(At,1),o===n)return 5}return 9};var Sy=new ArrayBuffer(9),Nr=new DataView(Sy,1),At=new Uint8Array(Sy,0);function sp(e){if(e===1/0)Nr.setUint16(0,31744,!1);else if(e===-1/0)Nr.setUint16(0,64512,!1);else if(Number.isNaN(e))Nr.setUint16(0,32256,!1);else{Nr.setFloat32(0,e);let t=Nr.getUint32(0),r=(t&2139095040)>>23,o=t&8388607;if(r===255)Nr.setUint16(0,31744,!1);else if(r===0)Nr.setUint16(0,(t&2147483648)>>16|o>>13,!1);else{let n=r-127;n<-24?Nr.setUint16(0,0):n<-14?Nr.setUint16(0,(t&2147483648)>>16|(8388608|o)>>-1-n,!1):Nr.setUint16(0,(t&2147483648)>>16|n+15<<10|o>>13,!1)}}}function qf(e,t){if(e.length-t<2)throw new Error(`${ce} not enough data for float16`);let r=(e[t]<<8)+e[t+1];if(r===31744)return 1/0;if(r===64512)return-1/0;if(r===32256)return NaN;let o=r>>10&31,n=r&1023,s;return o===0?s=n*2**-24:o!==31?s=(n+1024)*2**(o-25):s=n===0?1/0:NaN,r&32768?-s:s}function ap(e){Nr.setFloat32(0,e,!1)}function Hf(e,t){if(e.length-t<4)throw new Error(`${ce} not enough data for float32`);let r=(e.byteOffset||0)+t;return new DataView(e.buffer,r,4).getFloat32(0,!1)}function vy(e){Nr.setFloat64(0,e,!1)}function Ay(e,t){if(e.length-t<8)throw new Error(`${ce} not enough data for float64`);let r=(e.byteOffset||0)+t;return new DataView(e.buffer,r,8).getFloat64(0,!1)}function Hv(e,t){let r=e.value;if(r===!1)return Uint8Array.of(U.float.majorEncoded|Uf);if(r===!0)return Uint8Array.of(U.float.majorEncoded|Ff);if(r===null)return Uint8Array.of(U.float.majorEncoded|Df);if(r===void 0)return Uint8Array.of(U.float.majorEncoded|Nf);if(!t){if(sp(r),r===qf(At,1)||Number.isNaN(r))return At[0]=249,At.slice(0,3);if(ap(r),r===Hf(At,1))return At[0]=250,At.slice(0,5)}return vy(r),At[0]=251,At.slice(0,9)}function xy(e,t){let r=e,o=t?.float64===!0,n=o?r._keyBytesFloat64:r._keyBytes;if(n!==void 0)return n;let s=Hv(e,o);return o?r._keyBytesFloat64=s:r._keyBytes=s,s}Di.compareTokens=function(t,r,o){let n=xy(t,o),s=xy(r,o);return n.length!==s.length?n.length<s.length?-1:1:ha(n,s)};function Ue(e,t,r){throw new Error(`${ce} encountered invalid minor (${r}) for major ${e[t]>>>5}`)}function jf(e){return()=>{throw new Error(`${ce} ${e}`)}}var re=[];for(let e=0;e<=23;e++)re[e]=Ue;re[24]=Px;re[25]=Ox;re[26]=Bx;re[27]=Rx;re[28]=Ue;re[29]=Ue;re[30]=Ue;re[31]=Ue;for(let e=32;e<=55;e++)re[e]=Ue;re[56]=Mx;re[57]=Lx;re[58]=Ix;re[59]=Fx;re[60]=Ue;re[61]=Ue;re[62]=Ue;re[63]=Ue;for(let e=64;e<=87;e++)re[e]=Hx;re[88]=jx;re[89]=$x;re[90]=Wx;re[91]=Vx;re[92]=Ue;re[93]=Ue;re[94]=Ue;re[95]=jf("indefinite length bytes/strings are not supported");for(let e=96;e<=119;e++)re[e]=Kx;re[120]=Xx;re[121]=Yx;re[122]=Zx;re[123]=Jx;re[124]=Ue;re[125]=Ue;re[126]=Ue;re[127]=jf("indefinite length bytes/strings are not supported");for(let e=128;e<=151;e++)re[e]=ey;re[152]=ty;re[153]=ry;re[154]=oy;re[155]=ny;re[156]=Ue;re[157]=Ue;re[158]=Ue;re[159]=sy;for(let e=160;e<=183;e++)re[e]=ay;re[184]=iy;re[185]=ly;re[186]=fy;re[187]=uy;re[188]=Ue;re[189]=Ue;re[190]=Ue;re[191]=cy;for(let e=192;e<=215;e++)re[e]=dy;re[216]=py;re[217]=my;re[218]=hy;re[219]=gy;re[220]=Ue;re[221]=Ue;re[222]=Ue;re[223]=Ue;for(let e=224;e<=243;e++)re[e]=jf("simple values are not supported");re[244]=Ue;re[245]=Ue;re[246]=Ue;re[247]=yy;re[248]=jf("simple values are not supported");re[249]=by;re[250]=_y;re[251]=ky;re[252]=Ue;re[253]=Ue;re[254]=Ue;re[255]=wy;var eo=[];for(let e=0;e<24;e++)eo[e]=new ne(U.uint,e,1);for(let e=-1;e>=-24;e--)eo[31-e]=new ne(U.negint,e,1);eo[64]=new ne(U.bytes,new Uint8Array(0),1);eo[96]=new ne(U.string,"",1);eo[128]=new ne(U.array,0,1);eo[160]=new ne(U.map,0,1);eo[244]=new ne(U.false,!1,1);eo[245]=new ne(U.true,!0,1);eo[246]=new ne(U.null,null,1);function ip(e){switch(e.type){case U.false:return wo([244]);case U.true:return wo([245]);case U.null:return wo([246]);case U.bytes:return e.value.length?void 0:wo([64]);case U.string:return e.value===""?wo([96]):void 0;case U.array:return e.value===0?wo([128]):void 0;case U.map:return e.value===0?wo([160]):void 0;case U.uint:return e.value<24?wo([Number(e.value)]):void 0;case U.negint:if(e.value>=-24)return wo([31-Number(e.value)])}}var $v={float64:!1,mapSorter:lp,quickEncodeToken:ip},Ry=Object.freeze({mapSorter:zv,quickEncodeToken:ip});function Wv(){let e=[];return e[U.uint.major]=yo,e[U.negint.major]=Bf,e[U.bytes.major]=ga,e[U.string.major]=Qx,e[U.array.major]=Mf,e[U.map.major]=Lf,e[U.tag.major]=If,e[U.float.major]=Di,e}var is=Wv(),$f=new ma,Wf=!1,ls=class e{constructor(t,r){this.obj=t,this.parent=r}includes(t){let r=this;do if(r.obj===t)return!0;while(r=r.parent);return!1}static createCheck(t,r){if(t&&t.includes(r))throw new Error(`${Dr} object contains circular references`);return new e(r,t)}},cn={null:new ne(U.null,null),undefined:new ne(U.undefined,void 0),true:new ne(U.true,!0),false:new ne(U.false,!1),emptyArray:new ne(U.array,0),emptyMap:new ne(U.map,0)},nr={number(e,t,r,o){return!Number.isInteger(e)||!Number.isSafeInteger(e)?new ne(U.float,e):e>=0?new ne(U.uint,e):new ne(U.negint,e)},bigint(e,t,r,o){return e>=BigInt(0)?new ne(U.uint,e):new ne(U.negint,e)},Uint8Array(e,t,r,o){return new ne(U.bytes,e)},string(e,t,r,o){return new ne(U.string,e)},boolean(e,t,r,o){return e?cn.true:cn.false},null(e,t,r,o){return cn.null},undefined(e,t,r,o){return cn.undefined},ArrayBuffer(e,t,r,o){return new ne(U.bytes,new Uint8Array(e))},DataView(e,t,r,o){return new ne(U.bytes,new Uint8Array(e.buffer,e.byteOffset,e.byteLength))},Array(e,t,r,o){if(!e.length)return r.addBreakTokens===!0?[cn.emptyArray,new ne(U.break)]:cn.emptyArray;o=ls.createCheck(o,e);let n=[],s=0;for(let a of e)n[s++]=pn(a,r,o);return r.addBreakTokens?[new ne(U.array,e.length),n,new ne(U.break)]:[new ne(U.array,e.length),n]},Object(e,t,r,o){let n=t!=="Object",s=n?e.keys():Object.keys(e),a=n?e.size:s.length,i;if(a){i=new Array(a),o=ls.createCheck(o,e);let l=!n&&r.ignoreUndefinedProperties,f=0;for(let u of s){let c=n?e.get(u):e[u];l&&c===void 0||(i[f++]=[pn(u,r,o),pn(c,r,o)])}f<a&&(i.length=f)}return i?.length?(Vv(i,r),r.addBreakTokens?[new ne(U.map,i.length),i,new ne(U.break)]:[new ne(U.map,i.length),i]):r.addBreakTokens===!0?[cn.emptyMap,new ne(U.break)]:cn.emptyMap},Tagged(e,t,r,o){return[new ne(U.tag,e.tag),pn(e.value,r,o)]}};nr.Map=nr.Object;function Vf(e){return(t,r,o,n)=>{let s;try{s=e.call(t)}catch{throw new Error(`${Dr} unsupported type: ${r} (object only claims the tag via Symbol.toStringTag)`)}return pn(s,o,n)}}nr.Number=Vf(Number.prototype.valueOf);nr.String=Vf(String.prototype.valueOf);nr.Boolean=Vf(Boolean.prototype.valueOf);nr.BigInt=Vf(BigInt.prototype.valueOf);nr.Buffer=nr.Uint8Array;for(let e of"Uint8Clamped Uint16 Uint32 Int8 Int16 Int32 BigUint64 BigInt64 Float32 Float64".split(" "))nr[`${e}Array`]=nr.DataView;function pn(e,t={},r){let o=tp(e),n=t&&t.typeEncoders&&t.typeEncoders[o]||nr[o];if(typeof n=="function"){let a=n(e,o,t,r);if(a!=null)return a}let s=nr[o];if(!s)throw new Error(`${Dr} unsupported type: ${o}`);return s(e,o,t,r)}function Vv(e,t){let r=t.mapSorter;r&&e.sort((o,n)=>r(o,n,t))}var Ty=!1;function lp(e,t,r){let o=Array.isArray(e[0])?e[0][0]:e[0],n=Array.isArray(t[0])?t[0][0]:t[0];if(o.type.major!==n.type.major)return o.type.compare(n.type);let s=o.type.major,a=is[s].compareTokens(o,n,r);if(a===0){if(s<=U.string.major)throw new Error(`${Dr} duplicate map key`);Ty||(Ty=!0,console.warn("WARNING: complex key types used, CBOR key sorting guarantees are gone"))}return a}function zv(e,t){if(e[0]instanceof ne&&t[0]instanceof ne){let r=e[0],o=t[0];r._keyBytes||(r._keyBytes=Ey(r.value)),o._keyBytes||(o._keyBytes=Ey(o.value));let n=ha(r._keyBytes,o._keyBytes);if(n===0)throw new Error(`${Dr} duplicate map key`);return n}throw new Error("rfc8949MapSorter: complex key types are not supported yet")}function Ey(e){return Iy(e,is,Ry)}function wa(e,t,r,o){if(Array.isArray(t))for(let n of t)wa(e,n,r,o);else r[t.type.major](e,t,o)}var Cy=U.uint.majorEncoded,Py=U.negint.majorEncoded,Gv=U.bytes.majorEncoded,My=U.string.majorEncoded,Oy=U.array.majorEncoded,dn=U.map.majorEncoded,Kv=U.float.majorEncoded|Uf,Xv=U.float.majorEncoded|Ff,Yv=U.float.majorEncoded|Df,Zv=U.float.majorEncoded|Nf,Jv=BigInt(-1),Qv=BigInt(1);function to(e,t,r){r<24?e.pushByte(t|Number(r)):vt(e,t,r)}function eA(e){return e.addBreakTokens!==!0}function Ly(e,t){return e.length-t.length||(e<t?-1:e>t?1:0)}function tA(e,t){return Ly(e[0],t[0])}var rA=256,oA=16;function By(e,t,r,o,n){let s=Ii(t);to(e,My,s.length),Array.isArray(s)?e.pushArr(s):e.pushBytes(s),Ni(e,r,o,n)}function nA(e,t,r,o,n){let s=r.length;for(let l=0;l<s;l++){let f=r[l];if(f.length>rA)return!1;for(let u=0;u<f.length;u++)if(f.charCodeAt(u)>127)return!1}if(s===0)return e.pushByte(dn),!0;n=ls.createCheck(n,t);let a=o.ignoreUndefinedProperties,i=0;if(s<=oA){let l=new Array(s),f=new Array(s);for(let u=0;u<s;u++){let c=r[u],d=t[c];if(a&&d===void 0)continue;let p=i++;for(;p>0&&Ly(l[p-1],c)>0;)l[p]=l[p-1],f[p]=f[p-1],p--;l[p]=c,f[p]=d}if(i===0)return e.pushByte(dn),!0;to(e,dn,i);for(let u=0;u<i;u++)By(e,l[u],f[u],o,n)}else{let l=[];for(let f=0;f<s;f++){let u=r[f],c=t[u];a&&c===void 0||l.push([u,c])}if(l.sort(tA),i=l.length,i===0)return e.pushByte(dn),!0;to(e,dn,i);for(let f=0;f<i;f++)By(e,l[f][0],l[f][1],o,n)}return!0}function sA(e,t,r,o,n,s){let a=r==="Map",i=a?t.keys():s||Object.keys(t),l=a?t.size:i.length;if(!l){e.pushByte(dn);return}n=ls.createCheck(n,t);let f=!a&&o.ignoreUndefinedProperties,u=new Array(l),c=0;for(let d of i){let p=a?t.get(d):t[d];f&&p===void 0||(u[c++]=[pn(d,o,n),p])}if(c===0){e.pushByte(dn);return}c<l&&(u.length=c),u.sort((d,p)=>lp(d,p,o)),to(e,dn,c);for(let[d,p]of u)wa(e,d,is,o),Ni(e,p,o,n)}function Ni(e,t,r,o){let n=tp(t),s=r.typeEncoders&&r.typeEncoders[n];if(s){let a=s(t,n,r,o);if(a!=null){wa(e,a,is,r);return}}switch(n){case"null":e.pushByte(Yv);return;case"undefined":e.pushByte(Zv);return;case"boolean":e.pushByte(t?Xv:Kv);return;case"number":!Number.isInteger(t)||!Number.isSafeInteger(t)?Di(e,new ne(U.float,t),r):t>=0?to(e,Cy,t):to(e,Py,t*-1-1);return;case"bigint":t>=BigInt(0)?to(e,Cy,t):to(e,Py,t*Jv-Qv);return;case"string":{let a=Ii(t);to(e,My,a.length),Array.isArray(a)?e.pushArr(a):e.pushBytes(a);return}case"Uint8Array":to(e,Gv,t.length),e.pushBytes(t);return;case"Array":if(!t.length){e.pushByte(Oy);return}o=ls.createCheck(o,t),to(e,Oy,t.length);for(let a of t)Ni(e,a,r,o);return;case"Object":case"Map":if(r.mapSorter===lp){let a=n==="Object"?Object.keys(t):void 0;if(a!==void 0&&!(r.typeEncoders&&r.typeEncoders.string)&&nA(e,t,a,r,o))return;sA(e,t,n,r,o,a)}else{let a=nr.Object(t,n,r,o);wa(e,a,is,r)}return;default:{let a=nr[n];if(!a)throw new Error(`${Dr} unsupported type: ${n}`);let i=a(t,n,r,o);wa(e,i,is,r)}}}function Iy(e,t,r,o){let n=o!==void 0,s=pn(e,r);if(!Array.isArray(s)&&r.quickEncodeToken){let i=r.quickEncodeToken(s);if(i){if(n){let f=new ss(o);return f.pushBytes(i),f.toBytes()}return i}let l=t[s.type.major];if(l.encodedSize){let f=l.encodedSize(s,r);if(n){let d=new ss(o);return l(d,s,r),d.toBytes()}let u=new Uint8Array(f),c=new ss(u);if(l(c,s,r),c.cursor!==f)throw new Error(`Unexpected error: pre-calculated length for ${s} was wrong`);return u}}let a=n?new ss(o):Wf?new ma:$f;return a.reset(),wa(a,s,t,r),a.toBytes(!0)}function fp(e,t){if(t=Object.assign({},$v,t),eA(t)){if(Wf){let r=new ma;return Ni(r,e,t,void 0),r.toBytes()}Wf=!0;try{return $f.reset(),Ni($f,e,t,void 0),$f.toBytes(!0)}finally{Wf=!1}}return Iy(e,is,t)}var aA={strict:!1,allowIndefinite:!0,allowUndefined:!0,allowBigInt:!0},zf=class{constructor(t,r={}){this._pos=0,this.data=t,this.options=r}pos(){return this._pos}done(){return this._pos>=this.data.length}next(){let t=this.data[this._pos],r=eo[t];if(r===void 0){let o=re[t];if(!o)throw t===void 0?new Error(`${ce} not enough data`):new Error(`${ce} no decoder for major type ${t>>>5} (byte 0x${t.toString(16).padStart(2,"0")})`);let n=t&31;r=o(this.data,this._pos,n,this.options)}return this._pos+=r.encodedLength,r}},mn=Symbol.for("DONE"),hn=Symbol.for("BREAK");function iA(e,t,r){let o=[];for(let n=0;n<e.value;n++){let s=gn(t,r);if(s===hn){if(e.value===1/0)break;throw new Error(`${ce} got unexpected break to lengthed array`)}if(s===mn)throw new Error(`${ce} found array but not enough entries (got ${n}, expected ${e.value})`);o[n]=s}return o}function lA(e,t,r){let o=r.useMaps===!0,n=r.rejectDuplicateMapKeys===!0,s=o?void 0:{},a=o?new Map:void 0;for(let i=0;i<e.value;i++){let l=gn(t,r);if(l===hn){if(e.value===1/0)break;throw new Error(`${ce} got unexpected break to lengthed map`)}if(l===mn)throw new Error(`${ce} found map but not enough entries (got ${i} [no key], expected ${e.value})`);if(!o&&typeof l!="string")throw new Error(`${ce} non-string keys not supported (got ${typeof l})`);if(n&&(o&&a.has(l)||!o&&Object.hasOwn(s,l)))throw new Error(`${ce} found repeat map key "${l}"`);let f=gn(t,r);if(f===mn)throw new Error(`${ce} found map but not enough entries (got ${i} [no value], expected ${e.value})`);if(f===hn)throw new Error(`${ce} got unexpected break to map value`);o?a.set(l,f):l==="__proto__"?Object.defineProperty(s,l,{value:f,configurable:!0,enumerable:!0,writable:!0}):s[l]=f}return o?a:s}function*fA(e,t,r){let o=e.value>1&&r.rejectDuplicateMapKeys===!0?new Set:void 0;for(let n=0;n<e.value;n++){let s=gn(t,r);if(s===hn){if(e.value===1/0)break;throw new Error(`${ce} got unexpected break to lengthed map`)}if(s===mn)throw new Error(`${ce} found map but not enough entries (got ${n} [no key], expected ${e.value})`);if(o&&o.add(s).size!==n+1)throw new Error(`${ce} found repeat map key`);let a=gn(t,r);if(a===mn)throw new Error(`${ce} found map but not enough entries (got ${n} [no value], expected ${e.value})`);if(a===hn)throw new Error(`${ce} got unexpected break to map value`);yield[s,a]}}function uA(e,t){let r=function(){if(r._called)throw new Error(`${ce} tag decode() may only be called once`);r._called=!0;let o=gn(e,t);if(o===mn)throw new Error(`${ce} tag content missing`);if(o===hn)throw new Error(`${ce} got unexpected break in tag content`);return o};return r.entries=function(){if(r._called)throw new Error(`${ce} tag decode() may only be called once`);if(r._called=!0,e.done())throw new Error(`${ce} tag content missing`);let o=e.next();if(!U.equals(o.type,U.map))throw new Error(`${ce} entries() requires map content, got ${o.type.name}`);let n=[];for(let s of fA(o,e,t))n.push(s);return n},r._called=!1,r}function gn(e,t){if(e.done())return mn;let r=e.next();if(U.equals(r.type,U.break))return hn;if(r.type.terminal)return r.value;if(U.equals(r.type,U.array))return iA(r,e,t);if(U.equals(r.type,U.map))return lA(r,e,t);if(U.equals(r.type,U.tag)){if(t.tags&&typeof t.tags[r.value]=="function"){let o=uA(e,t),n=t.tags[r.value](o);if(!o._called)throw new Error(`${ce} tag decoder must call decode() or entries()`);return n}throw new Error(`${ce} tag not supported (${r.value})`)}throw new Error("unsupported")}function Uy(e,t){if(!(e instanceof Uint8Array))throw new Error(`${ce} data to decode must be a Uint8Array`);t=Object.assign({},aA,t);let r=qx(e),o=t.tokenizer||new zf(r,t),n=gn(o,t);if(n===mn)throw new Error(`${ce} did not find any content to decode`);if(n===hn)throw new Error(`${ce} got unexpected break`);return[n,e.subarray(o.pos())]}function up(e,t){let[r,o]=Uy(e,t);if(o.length>0)throw new Error(`${ce} too many terminals, data makes no sense`);return r}var Gf=class{constructor(t){this.value=t}value},dA=({value:e})=>new ne(U.float,Number.isNaN(e)?NaN:e);function Io(e){return Uint8Array.from(fp(e,{float64:!0,typeEncoders:{Object:dA}}))}function Uo(e){return Fy(up(e,{allowIndefinite:!1,allowUndefined:!1,useMaps:!0}))}function Fy(e){if(e instanceof Map)throw new Error("programs use no maps");return Array.isArray(e)?e.map(Fy):e}function pA(e){let t=0;if(e.length!==80)throw new Error("grainLFRS: wrong state length, should be 80 bits");let r=()=>{let o=s=>e[(t+s)%80],n=o(62)^o(51)^o(38)^o(23)^o(13)^o(0);return e[t]=n,t=++t%80,!!n};for(let o=0;o<160;o++)r();return()=>{for(;;){let o=r(),n=r();if(o)return n}}}function cp(e){xr(e,{},{},"opts");let t=Ee(e,"Fp");Mo(t),xr(e,{t:"number",roundsFull:"number",roundsPartial:"number"},{isSboxInverse:"boolean"});for(let o of["t","roundsFull","roundsPartial"])if(go(e[o],o),e[o]<1)throw new RangeError("invalid number "+o);let r=e.roundsFull;if(r&1)throw new Error("roundsFull is not even"+r)}function mA(e){cp(e);let t=Ee(e,"Fp"),r=Ai(t.ORDER),o=Array(80).fill(1),n=0,s=(f,u)=>{for(let c=u-1;c>=0;c--)o[n++]=Number($g(f,c))},a=BigInt(0),i=BigInt(1);s(i,2),s(Ee(e,"isSboxInverse")?i:a,4),s(BigInt(r),12),s(BigInt(e.t),12),s(BigInt(e.roundsFull),10),s(BigInt(e.roundsPartial),10);let l=pA(o);return(f,u)=>{let c=[];for(let d=0;d<f;d++)for(;;){let p=a;for(let g=0;g<r;g++)p<<=i,l()&&(p|=i);if(!(u&&p>=t.ORDER)){c.push(t.create(p));break}}return c}}function Dy(e,t=0){cp(e);let{t:r,roundsFull:o,roundsPartial:n}=e,s=Ee(e,"Fp");go(t,"skipMDS");let a=o+n,i=mA(e),l=[];for(let d=0;d<a;d++)l.push(i(r,!0));if(t>0)for(let d=0;d<t;d++)i(2*r,!1);let f=i(r,!1),u=i(r,!1),c=[];for(let d=0;d<r;d++){let p=[];for(let g=0;g<r;g++){let b=s.add(f[d],u[g]);if(s.is0(b))throw new Error(`Error generating MDS matrix: xs[${d}] + ys[${g}] resulted in zero.`);p.push(b)}c.push(ia(s,p,!0))}return{roundConstants:l,mds:c}}function hA(e){cp(e);let t=Ee(e,"Fp"),r=Ee(e,"mds"),o=Ee(e,"reversePartialPowIdx"),n=Ee(e,"roundConstants"),s=Ee(e,"isSboxInverse"),a=Ee(e,"sboxPower"),{roundsFull:i,roundsPartial:l,t:f}=e;if(s)throw new RangeError("isSboxInverse is not supported by poseidon permutation");if(ts(r,"opts.mds"),r.length!==f)throw new Error("Poseidon: invalid MDS matrix");let u=r.map((y,k)=>{if(ts(y,"opts.mds["+k+"]"),y.length!==f)throw new Error('"opts.mds['+k+']" expected length '+f+", got "+y.length);return y.map((w,v)=>{if(typeof w!="bigint")throw new Error('"opts.mds['+k+"]["+v+']" expected bigint, got type='+typeof w);return t.create(w)})});if(o!==void 0&&typeof o!="boolean")throw new Error("invalid param reversePartialPowIdx="+o);if(i&1)throw new Error("roundsFull is not even"+i);let c=i+l;if(!Array.isArray(n)||n.length!==c)throw new Error("Poseidon: invalid round constants");let d=n.map(y=>{if(!Array.isArray(y)||y.length!==f)throw new Error("invalid round constants");return y.map(k=>{if(typeof k!="bigint"||!t.isValid(k))throw new Error("invalid round constant");return t.create(k)})}),p=y=>Object.freeze(y.map(k=>Object.freeze(k)));if(!a||![3,5,7,17].includes(a))throw new Error("invalid sboxPower");let g=BigInt(a),b=y=>rx(t,y,g);return a===3?b=y=>t.mul(t.sqrN(y),y):a===5&&(b=y=>t.mul(t.sqrN(t.sqrN(y)),y)),Object.freeze({...e,Fp:t,sboxPower:a,rounds:c,sboxFn:b,roundConstants:p(d),mds:p(u)})}function Ny(e){let t=hA(e),{Fp:r,mds:o,roundConstants:n,rounds:s,roundsPartial:a,sboxFn:i,t:l}=t,f=t.roundsFull/2,u=Ee(t,"reversePartialPowIdx")?l-1:0,c=(p,g,b)=>{let y=n[b];return g?p=p.map((k,w)=>i(r.add(k,y[w]))):(p=p.map((k,w)=>r.add(k,y[w])),p[u]=i(p[u])),p=o.map(k=>r.create(k.reduce((w,v,_)=>r.addN(w,r.mulN(v,p[_])),r.ZERO))),p},d=function(g){if(!Array.isArray(g)||g.length!==l)throw new Error("invalid values, expected array of bigints with length "+l);g=g.slice();for(let y=0;y<g.length;y++){let k=g[y];if(typeof k!="bigint")throw new TypeError('"values['+y+']" expected bigint, got type='+typeof k);g[y]=r.create(k)}let b=0;for(let y=0;y<f;y++)g=c(g,!0,b++);for(let y=0;y<a;y++)g=c(g,!1,b++);for(let y=0;y<f;y++)g=c(g,!0,b++);if(b!==s)throw new Error("invalid number of rounds");return g};return Object.defineProperty(d,"roundConstants",{value:n,enumerable:!0}),d}var qi=new Int32Array(8),dp=class{canXOF=!1;finished=!1;length=0;pos=0;destroyed=!1;buffer;view;salt;blockLen;outputLen;lengthFlag;counterLen;constants;constructor(t,r,o,n,s,a,i={}){i=Jn({},i,"opts",["salt"]);let{salt:l}=i;if(this.blockLen=t,this.outputLen=r,this.lengthFlag=o,this.counterLen=n,this.buffer=new Uint8Array(t),this.view=po(this.buffer),l!==void 0){let f=l;ot(f,4*s,"salt");let u=this.salt=new Int32Array(s),c=po(f);this.constants=a.slice();for(let d=0,p=0;d<u.length;d++,p+=4)u[d]=c.getInt32(p,!1),this.constants[d]^=u[d]}else this.salt=qi,this.constants=a}update(t){$t(this),ot(t);let{view:r,buffer:o,blockLen:n}=this,s=t.length,a;for(let i=0;i<s;){let l=Math.min(n-this.pos,s-i);if(l===n){for(a||(a=po(t));n<=s-i;i+=n)this.length+=n,this.compress(a,i);continue}o.set(i===0&&l===s?t:t.subarray(i,i+l),this.pos),this.pos+=l,i+=l,this.pos===n&&(this.length+=n,this.compress(r,0,!0),this.pos=0)}return this}destroy(){this.destroyed=!0,Be(this.buffer),this.length=0,this.pos=0,this.salt!==qi&&Be(this.salt,this.constants)}_cloneIntoMeta(t){let{buffer:r,length:o,finished:n,destroyed:s,constants:a,salt:i,pos:l}=this;return l?t.buffer.set(r):(t.destroyed||!t.finished&&(t.length||t.pos))&&Be(t.buffer),i===qi?(t.constants=a,t.salt=qi):t.salt===qi?(t.constants=a.slice(),t.salt=i.slice()):(t.constants.set(a),t.salt.set(i)),t.destroyed=s,t.finished=n,t.length=o,t.pos=l,t}clone(){return this._cloneInto()}digestInto(t){$t(this),co(t,this),this.finished=!0;let{buffer:r,blockLen:o,counterLen:n,lengthFlag:s,view:a}=this;r.fill(0,this.pos);let i=(this.length+this.pos)*8,l=o-n-1;r[this.pos]|=128,this.length+=this.pos,this.pos>l&&(this.compress(a,0),Be(r),this.pos=0),r[l]|=s,mf(a,o-8,i,!1),this.compress(a,0,this.pos!==0),Be(r);let f=t===r?a:po(t),u=this.get();for(let c=0;c<this.outputLen/4;++c)f.setUint32(c*4,u[c])}digest(){let{buffer:t,outputLen:r}=this;this.digestInto(t);let o=t.slice(0,r);return this.destroy(),o}},gA=Int32Array.from([608135816,2242054355,320440878,57701188,2752067618,698298832,137296536,3964562569,1160258022,953160567,3193202383,887688300,3232508343,3380367581,1065670069,3041331479]),pp=(()=>{let e=new Int32Array(32);return e.set(gA),e.set([2450970073,2306472731,3509652390,2564797868,805139163,3491422135,3101798381,1780907670,3128725573,4046225305,614570311,3012652279,134345442,2240740374,1667834072,1901547113],16),e})();var xA=Int32Array.from(ki);var yA=new Int32Array(32),wA=(()=>{let e=new Uint8Array(256);for(let t=0;t<256;t++)e[t]=Ef[t]<<1;return e})(),bA=(()=>{let e=new Int32Array(512);for(let t=0;t<256;t++)e[2*t]=pp[2*Ef[t^1]],e[2*t+1]=pp[2*Ef[t^1]+1];return e})(),mp=class extends dp{S;constructor(t,r,o,n={}){super(128,t,o,16,8,pp,n),this.S=r.slice()}get(){return this.S}_cloneInto(t){return(t||=new this.constructor).S.set(this.S),this._cloneIntoMeta(t)}destroy(){super.destroy(),Be(this.S)}compress(t,r,o=!0){let n=yA,s=this.S;for(let me=0;me<32;me++)n[me]=t.getInt32(r+4*me,!1);let a=s[0],i=s[1],l=s[2],f=s[3],u=s[4],c=s[5],d=s[6],p=s[7],g=s[8],b=s[9],y=s[10],k=s[11],w=s[12],v=s[13],_=s[14],T=s[15],E=this.constants,R=E[0],B=E[1],$=E[2],F=E[3],L=E[4],W=E[5],D=E[6],H=E[7],G=E[8],j=E[9],N=E[10],Z=E[11],Y=E[12],ee=E[13],oe=E[14],te=E[15];if(o){let me=this.length*8,xe=me/4294967296|0,fr=me|0;G^=xe,j^=fr,N^=xe,Z^=fr}let z=0,P=0,C=0,J=0,q=wA,ye=bA;for(let me=0,xe=0;me<256;me+=16,xe+=32)J=q[me],C=i+b|0,P=+(C>>>0<i>>>0),z=n[J+1]^ye[xe+1],i=C+z|0,P=P+ +(i>>>0<C>>>0)|0,a=((a+g|0)+(n[J]^ye[xe])|0)+P|0,P=G^a,G=j^i,j=P,C=B+j|0,R=(R+G|0)+ +(C>>>0<B>>>0)|0,B=C,P=g^R,C=b^B,g=P>>>25|C<<7,b=C>>>25|P<<7,J=q[me+1],C=i+b|0,P=+(C>>>0<i>>>0),z=n[J+1]^ye[xe+2+1],i=C+z|0,P=P+ +(i>>>0<C>>>0)|0,a=((a+g|0)+(n[J]^ye[xe+2])|0)+P|0,P=G^a,C=j^i,G=P>>>16|C<<16,j=C>>>16|P<<16,C=B+j|0,R=(R+G|0)+ +(C>>>0<B>>>0)|0,B=C,P=g^R,C=b^B,g=P>>>11|C<<21,b=C>>>11|P<<21,J=q[me+2],C=f+k|0,P=+(C>>>0<f>>>0),z=n[J+1]^ye[xe+4+1],f=C+z|0,P=P+ +(f>>>0<C>>>0)|0,l=((l+y|0)+(n[J]^ye[xe+4])|0)+P|0,P=N^l,N=Z^f,Z=P,C=F+Z|0,$=($+N|0)+ +(C>>>0<F>>>0)|0,F=C,P=y^$,C=k^F,y=P>>>25|C<<7,k=C>>>25|P<<7,J=q[me+3],C=f+k|0,P=+(C>>>0<f>>>0),z=n[J+1]^ye[xe+6+1],f=C+z|0,P=P+ +(f>>>0<C>>>0)|0,l=((l+y|0)+(n[J]^ye[xe+6])|0)+P|0,P=N^l,C=Z^f,N=P>>>16|C<<16,Z=C>>>16|P<<16,C=F+Z|0,$=($+N|0)+ +(C>>>0<F>>>0)|0,F=C,P=y^$,C=k^F,y=P>>>11|C<<21,k=C>>>11|P<<21,J=q[me+4],C=c+v|0,P=+(C>>>0<c>>>0),z=n[J+1]^ye[xe+8+1],c=C+z|0,P=P+ +(c>>>0<C>>>0)|0,u=((u+w|0)+(n[J]^ye[xe+8])|0)+P|0,P=Y^u,Y=ee^c,ee=P,C=W+ee|0,L=(L+Y|0)+ +(C>>>0<W>>>0)|0,W=C,P=w^L,C=v^W,w=P>>>25|C<<7,v=C>>>25|P<<7,J=q[me+5],C=c+v|0,P=+(C>>>0<c>>>0),z=n[J+1]^ye[xe+10+1],c=C+z|0,P=P+ +(c>>>0<C>>>0)|0,u=((u+w|0)+(n[J]^ye[xe+10])|0)+P|0,P=Y^u,C=ee^c,Y=P>>>16|C<<16,ee=C>>>16|P<<16,C=W+ee|0,L=(L+Y|0)+ +(C>>>0<W>>>0)|0,W=C,P=w^L,C=v^W,w=P>>>11|C<<21,v=C>>>11|P<<21,J=q[me+6],C=p+T|0,P=+(C>>>0<p>>>0),z=n[J+1]^ye[xe+12+1],p=C+z|0,P=P+ +(p>>>0<C>>>0)|0,d=((d+_|0)+(n[J]^ye[xe+12])|0)+P|0,P=oe^d,oe=te^p,te=P,C=H+te|0,D=(D+oe|0)+ +(C>>>0<H>>>0)|0,H=C,P=_^D,C=T^H,_=P>>>25|C<<7,T=C>>>25|P<<7,J=q[me+7],C=p+T|0,P=+(C>>>0<p>>>0),z=n[J+1]^ye[xe+14+1],p=C+z|0,P=P+ +(p>>>0<C>>>0)|0,d=((d+_|0)+(n[J]^ye[xe+14])|0)+P|0,P=oe^d,C=te^p,oe=P>>>16|C<<16,te=C>>>16|P<<16,C=H+te|0,D=(D+oe|0)+ +(C>>>0<H>>>0)|0,H=C,P=_^D,C=T^H,_=P>>>11|C<<21,T=C>>>11|P<<21,J=q[me+8],C=i+k|0,P=+(C>>>0<i>>>0),z=n[J+1]^ye[xe+16+1],i=C+z|0,P=P+ +(i>>>0<C>>>0)|0,a=((a+y|0)+(n[J]^ye[xe+16])|0)+P|0,P=oe^a,oe=te^i,te=P,C=W+te|0,L=(L+oe|0)+ +(C>>>0<W>>>0)|0,W=C,P=y^L,C=k^W,y=P>>>25|C<<7,k=C>>>25|P<<7,J=q[me+9],C=i+k|0,P=+(C>>>0<i>>>0),z=n[J+1]^ye[xe+18+1],i=C+z|0,P=P+ +(i>>>0<C>>>0)|0,a=((a+y|0)+(n[J]^ye[xe+18])|0)+P|0,P=oe^a,C=te^i,oe=P>>>16|C<<16,te=C>>>16|P<<16,C=W+te|0,L=(L+oe|0)+ +(C>>>0<W>>>0)|0,W=C,P=y^L,C=k^W,y=P>>>11|C<<21,k=C>>>11|P<<21,J=q[me+10],C=f+v|0,P=+(C>>>0<f>>>0),z=n[J+1]^ye[xe+20+1],f=C+z|0,P=P+ +(f>>>0<C>>>0)|0,l=((l+w|0)+(n[J]^ye[xe+20])|0)+P|0,P=G^l,G=j^f,j=P,C=H+j|0,D=(D+G|0)+ +(C>>>0<H>>>0)|0,H=C,P=w^D,C=v^H,w=P>>>25|C<<7,v=C>>>25|P<<7,J=q[me+11],C=f+v|0,P=+(C>>>0<f>>>0),z=n[J+1]^ye[xe+22+1],f=C+z|0,P=P+ +(f>>>0<C>>>0)|0,l=((l+w|0)+(n[J]^ye[xe+22])|0)+P|0,P=G^l,C=j^f,G=P>>>16|C<<16,j=C>>>16|P<<16,C=H+j|0,D=(D+G|0)+ +(C>>>0<H>>>0)|0,H=C,P=w^D,C=v^H,w=P>>>11|C<<21,v=C>>>11|P<<21,J=q[me+12],C=c+T|0,P=+(C>>>0<c>>>0),z=n[J+1]^ye[xe+24+1],c=C+z|0,P=P+ +(c>>>0<C>>>0)|0,u=((u+_|0)+(n[J]^ye[xe+24])|0)+P|0,P=N^u,N=Z^c,Z=P,C=B+Z|0,R=(R+N|0)+ +(C>>>0<B>>>0)|0,B=C,P=_^R,C=T^B,_=P>>>25|C<<7,T=C>>>25|P<<7,J=q[me+13],C=c+T|0,P=+(C>>>0<c>>>0),z=n[J+1]^ye[xe+26+1],c=C+z|0,P=P+ +(c>>>0<C>>>0)|0,u=((u+_|0)+(n[J]^ye[xe+26])|0)+P|0,P=N^u,C=Z^c,N=P>>>16|C<<16,Z=C>>>16|P<<16,C=B+Z|0,R=(R+N|0)+ +(C>>>0<B>>>0)|0,B=C,P=_^R,C=T^B,_=P>>>11|C<<21,T=C>>>11|P<<21,J=q[me+14],C=p+b|0,P=+(C>>>0<p>>>0),z=n[J+1]^ye[xe+28+1],p=C+z|0,P=P+ +(p>>>0<C>>>0)|0,d=((d+g|0)+(n[J]^ye[xe+28])|0)+P|0,P=Y^d,Y=ee^p,ee=P,C=F+ee|0,$=($+Y|0)+ +(C>>>0<F>>>0)|0,F=C,P=g^$,C=b^F,g=P>>>25|C<<7,b=C>>>25|P<<7,J=q[me+15],C=p+b|0,P=+(C>>>0<p>>>0),z=n[J+1]^ye[xe+30+1],p=C+z|0,P=P+ +(p>>>0<C>>>0)|0,d=((d+g|0)+(n[J]^ye[xe+30])|0)+P|0,P=Y^d,C=ee^p,Y=P>>>16|C<<16,ee=C>>>16|P<<16,C=F+ee|0,$=($+Y|0)+ +(C>>>0<F>>>0)|0,F=C,P=g^$,C=b^F,g=P>>>11|C<<21,b=C>>>11|P<<21;for(let me=0;me<32;me++)n[me]=0;let Oe=this.salt;s[0]^=a^R^Oe[0],s[1]^=i^B^Oe[1],s[2]^=l^$^Oe[2],s[3]^=f^F^Oe[3],s[4]^=u^L^Oe[4],s[5]^=c^W^Oe[5],s[6]^=d^D^Oe[6],s[7]^=p^H^Oe[7],s[8]^=g^G^Oe[0],s[9]^=b^j^Oe[1],s[10]^=y^N^Oe[2],s[11]^=k^Z^Oe[3],s[12]^=w^Y^Oe[4],s[13]^=v^ee^Oe[5],s[14]^=_^oe^Oe[6],s[15]^=T^te^Oe[7]}};var hp=class extends mp{constructor(t={}){super(64,xA,1,t)}};var qy=Qn(e=>new hp(e));var Kf=class{oHash;iHash;blockLen;outputLen;canXOF=!1;finished=!1;destroyed=!1;constructor(t,r){if(vg(t),ot(r,void 0,"key"),this.iHash=t.create(),typeof this.iHash.update!="function")throw new Error("expected Hash instance");this.blockLen=this.iHash.blockLen,this.outputLen=this.iHash.outputLen;let o=this.blockLen,n=new Uint8Array(o),s,a;try{if(r.length>o){let i=t.create();try{s=new Uint8Array(rn(i.outputLen)),i.update(r).digestInto(s)}finally{i.destroy()}}n.set(s??r);for(let i=0;i<n.length;i++)n[i]^=54;this.iHash.update(n),this.oHash=a=t.create();for(let i=0;i<n.length;i++)n[i]^=106;a.update(n)}catch(i){throw this.iHash.destroy(),a?.destroy(),i}finally{Be(n),s&&Be(s)}}update(t){return $t(this),this.iHash.update(t),this}digestInto(t){$t(this),co(t,this),this.finished=!0;let r=t.subarray(0,this.outputLen);this.iHash.digestInto(r),this.oHash.update(r),this.oHash.digestInto(r),this.destroy()}digest(){return $t(this),cf(this)}_cloneInto(t){let r=t;t||=Object.create(Object.getPrototypeOf(this),{});let{oHash:o,iHash:n,finished:s,destroyed:a,blockLen:i,outputLen:l,canXOF:f}=this;return t=t,t.finished=s,t.destroyed=a,t.blockLen=i,t.outputLen=l,t.canXOF=f,t.oHash=o._cloneInto(r?.oHash),t.iHash=n._cloneInto(r?.iHash),t}clone(){return this._cloneInto()}destroy(){this.destroyed=!0,this.oHash.destroy(),this.iHash.destroy()}},Hi=(()=>{let e=((t,r,o)=>Ed(new Kf(t,r),o));return e.create=(t,r)=>new Kf(t,r),e})();var _A={p:BigInt("0x30644e72e131a029b85045b68181585d2833e84879b9709143e1f593f0000001"),n:BigInt("0x060c89ce5c263405370a08b6d0302b0bab3eedb83920ee0a677297dc392126f1"),h:BigInt(8),a:BigInt("168700"),d:BigInt("168696"),Gx:BigInt("0xbb77a6ad63e739b4eacb2e09d6277c12ab8d8010534e0b62893f3f6bb957051"),Gy:BigInt("0x25797203f7a0b24925572e1cd16bf9edfce0051fb9e133774b3c257a872d7d8b")},Xf=Tf(Af(_A),qy);var kA=[56,57,56,60,60,63,64,63,60,66,60,65],Hy=new Map;function ba(e){let t=Hy.get(e.length);if(!t){let r=kA[e.length-1],o={Fp:Xf.Point.Fp,t:e.length+1,roundsFull:8,roundsPartial:r,sboxPower:5};t=Ny({...o,...Dy(o)}),Hy.set(e.length,t)}return t([0n,...e])[0]}var ji=e=>[St(e.subarray(0,16)),St(e.subarray(16))];function xp(e){let t=BigInt(e.length);for(let r=0;r<e.length;r+=11)t=ba([t,...e.slice(r,r+11)]);return t}function jy(e,t){let r=t.map(o=>gp(o.subarray(32,64)));return xp([...ji(e),...r.flatMap(({x:o,y:n})=>[o,n])])}function $y(e,t,r){let{BASE:o,Fn:n}=Xf.Point;try{let[s,a]=[gp(e.subarray(0,32)),gp(r)],i=n.create(ba([s.x,s.y,a.x,a.y,t])),l=o.multiplyUnsafe(Ur(e.subarray(32)));return!a.isSmallOrder()&&l.equals(s.add(a.clearCofactor().multiplyUnsafe(i)))}catch{return!1}}function gp(e){let{Point:t}=Xf,r=t.fromBytes(e),[o,n]=[r.x>t.Fp.ORDER/2n,e[31]>=128];return o===n?r:r.negate()}function fs(e,t){let r=new Map;return(...o)=>{let n="";for(let a of o)n+=String.fromCharCode(a.length)+Reflect.apply(String.fromCharCode,null,a);let s=r.get(n);return s!==void 0||(r.size>=e&&r.clear(),r.set(n,s=t(...o))),s}}function X(e,t){if(!e)throw new M("bad_proof",t)}function $i(e,t,r){try{return r()}catch(o){throw new M(e,`${t}: ${o instanceof M?o.message:"it is malformed"}`)}}var us=e=>typeof e=="string"&&e.length%2===0&&!/[^0-9a-f]/i.test(e);function He(e,t){return X(us(e),"it is not in hex"),X(t===void 0||e.length===2*t,"a field has the wrong length"),Re(e)}function bo(e,t){let r=new Ve(e),[o,n]=[String.fromCharCode(...r.take(4)),r.number(1)];return X(o===t&&n>0,"its first bytes are wrong"),Qd("it",n,"bad_proof"),e.subarray(r.at)}var Ve=class{constructor(t){this.bytes=t}bytes;at=0;take(t){return this.at+=t,X(this.at<=this.bytes.length,"it is cut short"),this.bytes.subarray(this.at-t,this.at)}number(t){return this.take(t).reduceRight((r,o)=>256*r+o,0)}flag(){let t=this.number(1);return X(t<=1,"a flag is malformed"),t===1}u64(){return Ur(this.take(8))}sized(t){let r=this.number(4);return X(r<=t,"a field is too long"),Uint8Array.from(this.take(r))}list(t,r){let o=this.number(4);return X(o<=t,"a list is too long"),Array.from({length:o},r)}since(t){return this.bytes.subarray(t,this.at)}get isAtEnd(){return this.at===this.bytes.length}end(){X(this.isAtEnd,"it has more than it should")}};var Fo=27,xn=256,yp=192,Wi=9,SA=64,$e=(e,t)=>Number(St(e)*3n**BigInt(t)>>256n),Jf=(e,t)=>t===0?"root":[...e.toString(3).padStart(t,"0")].join("."),Vi=(e,t,r)=>ln.verify(e,t,r,{zip215:!0})&&!ln.Point.fromBytes(r,!0).isSmallOrder(),vA=fs(256,(e,t,r)=>Vi(e,t,r));function Do(e){let t=e.at,[r,o]=[e.take(9),e.u64()];e.take(32);let[n,s]=[e.take(32),e.u64()];e.take(40);let a=e.u64();e.take(9);let[i,l]=[St(e.take(32)),St(e.take(32))];e.take(2);let f=r[4];X(e.take(32).every(c=>c===0)&&e.number(4)===f,"a header is malformed");let u=Array.from({length:f},()=>e.take(80));return e.take(32),{digest:Ae("smt 2026-11-20 snapshot header",e.since(t)),home:r,epoch:o,timeUs:a,stateRoot:n,supply:s,committee:i,next:l,levels:u}}function AA(e){let{digest:t,epoch:r,timeUs:o,supply:n,committee:s,next:a,levels:i}=e,l=new Ve(e.home),[f,u,c]=[4,1,4].map(p=>BigInt(l.number(p))),d=Array.from({length:Wi},(p,g)=>i.at(-1-g)).flatMap(p=>[0,16,40,56].map(g=>p?Ur(p.subarray(g,g+16)):0n));return ba([St(We("smt header")),f<<40n|u<<32n|c,r,o,n,s,a,...ji(t),xp(d)])}var wp=e=>e.list(Fo,()=>({replica:e.number(1),signature:e.take(64),jub:e.take(64)}));function _o(e){let t=e.at,r=Do(e),o=wp(e),n=e.list(Fo,()=>e.take(yp));return{bytes:e.since(t),header:r,signatures:o,members:n}}var Yf=class e{constructor(t,r,o=0n,n){this.home=t;this.members=r;this.since=o;this.appointment=n;this.digest=Ae("smt 2026-11-20 committee",he(t,Se(8,o),Se(4,r.length),...r))}home;members;since;appointment;digest;#e;#t=new Set;get element(){return this.#e??=jy(this.digest,this.members)}get quorum(){let t=this.members.length;return t===3?2:Math.floor(2*t/3)+1}checkQuorum(t,r){X(t.length===this.quorum,"not a quorum has signed"),t.forEach(({replica:o,signature:n},s)=>{let a=this.members[o];X(a&&o>(t[s-1]?.replica??-1),"its signers are out of order"),X(vA(n,r(s),a.subarray(0,32)),`replica ${o} has not signed`)})}checkHeader(t,r){X(t.epoch>0n,"no committee signs the header of the genesis"),this.checkQuorum(r,()=>t.digest);let o=r.flatMap(({signature:a,jub:i})=>[a,i]),n=le(he(t.digest,...o));if(this.#t.has(n))return;let s=AA(t);for(let{replica:a,jub:i}of r){let l=this.members[a].subarray(32,64);X($y(i,s,l),`replica ${a} has not signed for the circuits`)}this.#t.size>=SA&&this.#t.clear(),this.#t.add(n)}owns({home:t,epoch:r,committee:o}){return be(t,this.home)&&r>=this.since&&o===this.element}successor(t){let{header:r,signatures:o,members:n}=t;X(this.owns(r),"a hand-over closes another committee"),this.checkHeader(r,o);let s=this.members.length;X(n.length===s,"a hand-over changes the number of seats");let a=n.flatMap((u,c)=>be(u,this.members[c])?[]:[c]),i=s>3||o.every(({replica:u})=>u!==a[0]);X(a.length===1&&i,"a hand-over does not replace one seat by the others' will");let l=u=>new Set(n.map(c=>le(c.subarray(u,u+32)))).size===s;X(l(0)&&l(32),"two seats share a key");let f=new e(this.home,n,r.epoch+1n,t);return X(f.element===r.next,"a hand-over has other members than its header names"),f}},Zf=class{#e;constructor(t){this.#e=[t]}get newest(){return this.#e.at(-1)}get handOvers(){return this.#e.flatMap(({appointment:t})=>t??[])}follow(t){let r=this.#e.slice(0,1),o=!0;for(let n of t){let s=o?this.#e[r.length]:void 0,a=s&&be(s.appointment.bytes,n.bytes)?s:r.at(-1).successor(n);s?o=be(s.digest,a.digest):o&&this.#e.push(a),r.push(a)}return r}at(t){return this.#e.findLast(({since:r})=>r<=t)}certify(t,r){let o=this.at(t.epoch),n=this.#e[this.#e.indexOf(o)+1]?.appointment?.header;X(!n||be(n.digest,t.digest),"it is signed by a committee that has closed since"),X(o.owns(t),"it is of another committee"),o.checkHeader(t,r)}};var TA=["closed","aborted","wrong_network","forbidden"],sr=(e,...t)=>e instanceof M&&e.is(...t);function Tt(e){throw e instanceof M?sa(e)?new M("unproven",`the endpoint says ${e.kind}: ${e.message}`,!0,{...e.details,cause:e.kind}):e.retryable||e.is(...TA)?e:qe(e.message):e}var _a=(e,t)=>new M("unsettled",t,!0,{cause:e});function zi(e,t,r){if(!r(e?.[t]))throw qe(`it has no valid \`${t}\``);return e[t]}var Wy=e=>typeof e=="string",dt=(e,t)=>zi(e,t,Wy),Gi=(e,t)=>zi(e,t,r=>typeof r=="number"&&r===r>>>0),ze=(e,t)=>BigInt(zi(e,t,r=>Wy(r)&&/^\d{1,20}$/.test(r)&&BigInt(r)<2n**64n)),qr=(e,t)=>e?.[t]instanceof Uint8Array?e[t]:Re(zi(e,t,us)),cs=(e,t)=>zi(e,t,r=>r===void 0||Array.isArray(r))??[];var EA=/^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/i;function Qf(e,t=mo(10)){let r=Re(e.toString(16).padStart(12,"0")),o=he(r,t.subarray(0,10));return o[6]=112|o[6]&15,o[8]=128|o[8]&63,bp(o)}function No(e){if(typeof e=="string"&&EA.test(e))return e.toLowerCase();let t="a request id is a UUID of version 7: make one with `newId()`";throw new M("invalid_terms",t).copy({final:!0})}var bp=e=>le(e).replace(/(.{8})(.{4})(.{4})(.{4})/,"$1-$2-$3-$4-"),ka=e=>Re(e.replaceAll("-","")),qo=e=>parseInt(e.replace("-","").slice(0,12),16);function yn(e,{id:t,isSigned:r}){let o={...e.details,...t&&{request_id:t},signed:r};return e.copy({details:o})}var[_p,CA]=[0,1],kp=16,Vy=1n<<63n,zy=262144,PA=zy+5,Gy=e=>new DataView(e.buffer,e.byteOffset,e.length);function Ky(e){if(e.length<kp||e.length>kp+PA)return;let t=Gy(e),r=t.getBigUint64(0);return{subscription:String(r%Vy),ordinal:String(t.getBigUint64(8)),patch:e.subarray(kp),more:r>=Vy}}function Xy(e,t){let[r,o]=[Gy(t),[]],n=0;for(let a=0;a<t.length;){let[i,l]=[t[a],r.getUint32(a+1)],[f,u,c]=i===_p?[e,l,r.getUint32(a+5)]:[t,a+5,l];if(i!==_p&&i!==CA||u+c>f.length||n+c>zy)throw new RangeError("malformed patch");o.push([f.subarray(u,u+c),n]),n+=c,a+=i===_p?9:5+c}let s=new Uint8Array(n);for(let[a,i]of o)s.set(a,i);return s}var eu=class{#e=0;#t=-1/0;take(){return Date.now()-this.#t>2e4&&(this.#e=0),this.#t=Date.now(),this.#e++<2}},tu=class{stalled=new eu;slow=new eu},Ki=class{#e;#t=0;#r=0;#n=0;#o=!1;#s;#a=1e3;#f=0;constructor(t){this.#e=t}sent(t,r,o){let n=Math.min(Math.floor(o/8192),32);if(this.#n=Math.max(this.#n,this.#t+n*250),this.#o||=t!=="smt_nodeInfo",r?.timeout_ms>1e4)return 1/0;let s=["snapshotted","credited"].includes(r?.wait)||["smt_getOutcome","smt_getEpochs"].includes(t);return this.#n+2e3+(s?2*this.#a:0)}observe({epoch:t,epoch_ms:r}){typeof r=="number"&&(this.#f=t===this.#s?this.#f+1e3:0,this.#s=t,this.#a=r)}tick(t,r){this.#t+=250;let o=i=>t.some(({method:l})=>l===i);if(!(t.length>0||r||this.#o)||o("smt_faucet"))return"wait";let n=t.filter(({due:i})=>this.#t>i).map(({method:i})=>i),s=n.includes("smt_nodeInfo")||this.#f>=this.#a+2e3,a=s?this.#e.stalled:this.#e.slow;return(s||n.length>0)&&a.take()?"leave":o("smt_nodeInfo")||this.#t<this.#r+1e3?"wait":(this.#r=this.#t,this.#o=!1,"probe")}};var Yy=5e3,RA=1e4,MA=15e3,vp=2e3,LA=500,IA=16<<20,Hr=()=>new M("closed","the connection is closed"),Zy=e=>new M("forbidden",`this page is refused: ${e}`),ru=class{genesis;generation=0;isClosed=!1;observers=new Set;#e;#t;#r;#n=new Map;#o=new Set;#s=new Map;#a;#f=new tu;#i=new Ki(this.#f);#c;#u;#l;#d=0;#g=0;#p;constructor(t,r,o,n){this.#e=t,this.#t=r,this.genesis=o,this.#r=n,this.#k()}get endpoints(){return this.#e.length}get isOpen(){return this.#l!==void 0}get host(){return new URL(this.#m).hostname}expect(t){if(this.isClosed)throw Hr();if(t!==this.generation)throw new M("disconnected","the connection was lost",!0)}request(t,r,o,n,s){if(this.isClosed)return n(Hr()),()=>{};let[a,i]=this.#A(t,r,o,n,s);return this.isOpen&&this.#_(i),()=>{i.isSent||this.#y(a)}}until(t,r){let o,n=new Promise((s,a)=>{Promise.resolve(t).then(s,a),this.#o.add(o=a),this.isClosed&&a(Hr())});return r.race(n).finally(()=>this.#o.delete(o))}unreachable(){for(let t of this.#s.values())return t;return this.#a?new M("unreachable",`an endpoint has API version ${this.#a}, but this release speaks version 1: install a newer release`,!0):new M("unreachable",`no node answers at ${this.#e.map(t=>new URL(t).origin).join(", ")}`,!0)}leave(t){this.#l===void 0||this.#e.length===1||(t.is("bad_reply")||Date.now()-this.#l>LA)&&this.#h(t.message)}close(){this.isClosed=!0,clearTimeout(this.#p),this.#b(Hr(),()=>!0);for(let t of this.#o)t(Hr());this.#h("it was closed");for(let t of this.observers)t()}get#m(){return this.#e[this.generation%this.#e.length]}#x(t,r){clearTimeout(this.#p),this.isClosed||(this.#p=setTimeout(r,t))}#k(){let t;try{t=new this.#t(...DA(this.#m))}catch{let n=this.#m;return globalThis.location?.protocol==="https:"&&setTimeout(()=>this.#w(n,Zy("a page with TLS needs a wss:// endpoint"))),this.#S()}this.#u=t,this.#i=new Ki(this.#f),this.endpoints>1&&(this.#c=setInterval(()=>this.#E(),250)),t.binaryType="arraybuffer";let r=n=>s=>t===this.#u&&n(s),o=r(n=>this.#h(n instanceof M?n.message:"the socket has failed"));this.#x(Yy,()=>o(void 0)),t.onopen=r(()=>this.#_(this.#A("smt_nodeInfo",{},n=>this.#C(n),o)[1])),t.onmessage=r(({data:n})=>this.#O(n)),t.onclose=o,t.onerror=r(n=>{this.isOpen||this.#T(this.#m),o(n)})}async#T(t){if(!globalThis.location)return;let r=AbortSignal.timeout(Yy),o=await fetch(t.replace(/^ws/,"http"),{method:"POST",signal:r}).then(async n=>n.status===403&&M.from((await n.json()).error)).catch(()=>{});o&&o.is("forbidden")&&this.#w(t,Zy(o.message))}#E(){let t=[...this.#n.values()].filter(({isSent:a})=>a),o=!this.isOpen&&t.length===0?[{method:"smt_nodeInfo",due:2e3}]:t,n=this.#i.tick(o,this.#r.hasSubscriptions()),s=a=>this.#i.observe(a);n==="leave"&&this.#h("the endpoint is late"),n==="probe"&&this.request("smt_nodeInfo",{},s,()=>{})}#S(){this.generation++;let t=Math.min(20*2**this.#d++,vp/this.endpoints);this.#x(t*(.5+Math.random()),()=>this.#k())}#C({genesis_hash:t,...r}){let o=typeof r.api_version=="string"?parseInt(r.api_version,10):0;if(this.#a=o>1?o:void 0,this.#a)return this.#h("it has a later API");if(typeof t!="string"||!/^[0-9a-f]{64}$/.test(t))return this.#h("it names no genesis");if(t!==(this.genesis??=t))return this.#P();this.#s.clear(),this.#l=Date.now(),this.#i.observe(r),this.#v();for(let n of this.#n.values())this.#_(n);this.#r.opened();for(let n of this.observers)n()}#P(){let t=this.#m;this.#h("it belongs to another network");let r="no endpoint has this connection's genesis; if the network was replaced, make a new connection";this.#w(t,new M("wrong_network",r))}#w(t,r){this.isOpen||this.isClosed||(this.#s.set(t,r),!(this.#s.size<this.#e.length)&&(this.#s.clear(),this.#b(r,()=>!0),this.#r.unusable(r)))}#h(t){let[r,o]=[this.#u,this.isOpen];r&&(this.#u=this.#l=void 0,clearInterval(this.#c),r.close(),this.#S(),this.#b(new M("disconnected",`the connection was lost before the answer: ${t}`,!0),({isSent:n})=>n),o&&this.#r.lost())}#b(t,r){for(let[o,n]of[...this.#n])r(n)&&this.#y(o)?.failed(t)}#v(){let t=()=>{};this.isOpen&&this.#x(MA,()=>this.request("smt_nodeInfo",{},t,t))}#A(t,r,o,n,s){let a=this.#g++,i=UA({jsonrpc:"2.0",id:a,method:t,params:r,login:s}),l=setTimeout(()=>{if(!this.#y(a).isSent)return n(this.unreachable());this.#h(`${t} got no answer`),n(new M("no_answer",`${t} got no answer`,!0))},RA),f={method:t,params:r,due:1/0,text:i,isSent:!1,timer:l,done:o,failed:n};return this.#n.set(a,f),[a,f]}#_(t){t.isSent=!0,t.due=this.#i.sent(t.method,t.params,t.text.length),this.#u.send(t.text)}#y(t){let r=this.#n.get(t);return this.#n.delete(t),clearTimeout(r?.timer),r}#O(t){let r=FA(t);this.#v();let o=Sp(t)&&Ky(new Uint8Array(t));if(o)return this.#r.patched(o);if(r?.method==="smt_subscription"&&Sp(r.params))return this.#r.notified(r.params);if(!this.#n.get(r?.id)?.isSent)return this.#h("it has sent something that answers no request");let{done:n,failed:s}=this.#y(r.id);this.isOpen&&(this.#d=0),r.error!==void 0?s(M.from(r.error)):Sp(r.result)?n(r.result):s(qe("it has no result"))}},Sp=e=>typeof e=="object"&&e!==null;function UA(e){try{return JSON.stringify(e)}catch{throw new M("invalid_value","the parameters are no JSON; pass a bigint as a string")}}function FA(e){try{return typeof e=="string"&&e.length<=IA?JSON.parse(e):void 0}catch{return}}function DA(e){let t=new URL(e),r=`${t.username}:${t.password}`;return r===":"||!globalThis.process?.versions?.node?[e]:(t.username=t.password="",[t.href,{headers:{authorization:`Basic ${btoa(unescape(r))}`}}])}var Sa=3e4,NA=2**31-1,ou=e=>new Promise(t=>setTimeout(t,e)),Jy=()=>new M("timeout","the timeout has passed",!0),Qy=()=>new M("aborted","the caller has aborted the wait"),ve=class{signal;#e;constructor({timeout:t,signal:r}={},o=Sa){if(t!==void 0&&!(typeof t=="number"&&t>=0))throw new M("invalid_value","a timeout is a number of milliseconds, and not negative");this.signal=r,this.#e=Date.now()+(t??o)}get leftMs(){return Math.max(this.#e-Date.now(),0)}get timeout(){return this.leftMs}check(){if(this.signal?.aborted)throw Qy();if(this.leftMs===0)throw Jy()}race(t){let r,o=()=>{};return new Promise((s,a)=>{Promise.resolve(t).then(s,a),o=()=>a(Qy()),this.signal?.aborted&&o(),this.signal?.addEventListener("abort",o);let i=()=>this.leftMs===0?a(Jy()):r=setTimeout(i,Math.min(this.leftMs,NA));this.#e<1/0&&i()}).finally(()=>{clearTimeout(r),this.signal?.removeEventListener("abort",o)})}async sleep(t){let r;await this.race(new Promise(o=>r=setTimeout(o,t))).finally(()=>clearTimeout(r))}},wn=(e={})=>e.timeout===void 0?e:new ve(e);function va(e){let t;return()=>t??=e().finally(()=>t=void 0)}var ds=["behind","shard_unavailable"],Ap=["outcome_unknown","pruned"],qA=[...ds,...Ap,"bad_reply","unproven","internal","timeout"],HA=800,ew=5e3,jA=3;function Tp(e,t,r){(r>=HA&&t.is("expired","overloaded","unsettled")||t.is(...qA))&&e.leave(t);let n=Number(t.details.retry_after_ms);return n>r&&e.isOpen?Math.min(n,ew):r*(.5+Math.random())}async function tw(e,t,r){let o;try{for(let n=50;;n=Math.min(2*n,vp)){if(e.isClosed)throw Hr();r.check();let{generation:s}=e,a=await e.until($A(t),r);if(!(a instanceof M))return a.value;if(!a.retryable)throw a;a.is("timeout")&&r.check(),o=a,e.generation===s&&await e.until(ou(Math.min(Tp(e,o,n),r.leftMs+10)),r)}}catch(n){throw n instanceof M&&n.is("timeout")?!e.isOpen&&(!o||o.is("unreachable"))?e.unreachable():new M("timeout",`no endpoint has answered in time${o?`; the last error was: ${o.message}`:""}`,!0,o&&{cause:o.details.cause??o.kind}):n}}async function nu(e,t){for(let r=jA;;)try{return await e()}catch(o){if(!(o instanceof M&&o.is("rate_limited"))||--r===0)throw o;await t.sleep(Math.min(Number(o.details.retry_after_ms)||0,ew))}}async function $A(e){try{return{value:await e()}}catch(t){return t instanceof M?t:qe(String(t).slice(0,200))}}var Ep="smt 2026-11-20 payment",Xi=64,bn=1024,rw=255,Aa=5+bn,_n=e=>Ae("smt 2026-11-20 account address",e),er=e=>e.every((t,r)=>t+e[r^16]===255),su=(e,t)=>he(Uint8Array.of(rw),Se(4,e),t),ow=(e,t)=>t[0]===rw&&er(e)?Aa:Xi,ko=e=>new TextDecoder("utf-8",{ignoreBOM:!0}).decode(e),nw=(e,t)=>({payee:e,amount:0n,memo:We(t==="revoked"?"revoke":"")}),Yi=({amount:e,memo:t})=>e>0n?"paid":t.length===0?"cancelled":"revoked";function Ta(e,{payee:t,amount:r,memo:o}){let[n,s]=[Yi(e),{id:e.id}];if(n==="revoked"){let l="this id is revoked, but it may have paid before. Search the archive's export since your order, across restarts too, and pay under a new id only if no other payment has it";throw new M("revoked",l,!1,s)}if(n==="cancelled"){let l="this id is cancelled and has paid nothing; to pay after all, make a new id";throw new M("cancelled",l,!1,s).copy({final:!0})}if(be(ue(e.payee),t)&&e.amount===r&&be(e.memo,o))return;let i="this id has paid another payee, amount or memo; each payment needs its own id";throw new M("id_mismatch",i,!1,s).copy({final:!0})}function sw(e,t,r,o,n){let{payee:s,amount:a,memo:i}=o;return he(Se(4,e),t,Se(8,r),s,Se(8,a),Se(4,i.length),i,ka(n))}function Zi(e){let t=e.at,[r,o,n,s,a]=[e.number(4),e.take(32),e.u64(),e.take(32),e.u64()],i=e.sized(Aa),l=e.take(16),f=Ae(Ep,e.since(t)),u=e.take(64);return{id:f,network:r,payerKey:o,seq:n,payee:s,amount:a,memo:i,requestId:l.some(c=>c!==0)?bp(l):void 0,signature:u,bytes:e.since(t)}}var aw=e=>Ae("smt 2027-01-03 arguments",e);function Cp(e,t,r){let o=new Ve(bo(e,"vrdt"));X(o.number(4)===t.network,"it is of another network");let n=o.take(32);X([r.object,r.caller,r.lane].every(c=>be(o.take(c.length),c))&&o.u64()===r.expiresUs,"it is about another call");let s=o.flag()?WA(o):void 0,a=Ae("smt 2027-01-03 verdict",o.since(0)),i=o.list(Fo,()=>({replica:o.number(1),signature:o.take(64)})),l=o.list(xn,()=>_o(o));o.end();let f=t.succession($e(r.object,t.level)),u=f.follow(l).at(-1);return X(be(u.digest,n),"it is of another committee"),X(be(u.digest,f.newest.digest),"its committee has closed"),u.checkQuorum(i,()=>a),s}function WA(e){let t={ordinal:e.u64(),method:e.number(4),arguments:e.take(32)},[r,o]=[e.flag(),e.sized(1/0)];return r?{...t,answer:o}:{...t,failure:ko(o)}}var VA=["network","amount","memo","method","arguments","gas","asset","id"],au=65536,zA=6e4,ps=e=>new M("bad_request",`the request is invalid: ${e}`);function Wt(e,t){if(!e)throw ps(t)}function jr(e){let{network:t,payee:r="",amount:o,memo:n,method:s,ownGas:a,asset:i,id:l}=e,f=Object.entries({network:t,amount:o||void 0,memo:n||void 0,method:s,arguments:e.arguments&&le(e.arguments),gas:a?"own":void 0,asset:i,id:l}).flatMap(([c,d])=>d===void 0?[]:[[c,String(d)]]),u=`smt:${r}?${new URLSearchParams(f)}`;return ms(u),u}function ms(e){let t=e.replace(/^[\t\n\f\r ]+|(?<![\t\n\f\r ])[\t\n\f\r ]+$/g,"");Wt(!/[\0-\x1f]/.test(t),"it has a control character");let[,r,o]=/^(?:[^#]*#)??smt:([^?]*)\?(.*)$/s.exec(t)??[];Wt(o!==void 0,"it does not have the form smt:ADDRESS?network=\u2026");let n=new URLSearchParams(`&${o}`);n.forEach((i,l)=>Wt(VA.includes(l)&&n.getAll(l).length===1,"a field is unknown or repeated"));let s=(i,l,f=n.get(i))=>{try{return f===null?void 0:l(f)}catch{throw ps(`\`${i}\` is malformed`)}},a={network:s("network",i=>Pp(/^[0-9a-f]{64}$/i,i).toLowerCase()),payee:s("payee",lw,r||null),amount:s("amount",i=>iw(i,64)),memo:s("memo",String),method:s("method",i=>Number(iw(i,32))),arguments:s("arguments",Re),ownGas:s("gas",i=>!!Pp(/^own$/,i)),asset:s("asset",lw),id:s("id",No)};return GA(a),a}function Pp(e,t){return Wt(e.test(t),"it has the wrong form"),t}function iw(e,t){let r=BigInt(Pp(/^(0|[1-9]\d{0,19})$/,e));return Wt(r===BigInt.asUintN(t,r),"it is too large"),r}function lw(e){return ue(e),e.toLowerCase()}function GA(e){let{network:t,payee:r,amount:o,memo:n="",method:s,asset:a,id:i}=e,l=o||s!==void 0;if(Wt(t,"it names no network"),Wt(s!==void 0||!e.arguments,"it has arguments, but no method"),Wt(r||a&&!l,"it names no payee"),Wt(l||!i,"it has an id, but neither amount nor method"),Wt(!a||er(ue(a)),"its asset is no object"),Wt(We(n).length<=Xi,"its memo is too long"),s===void 0)return;Wt(er(ue(r)),"only an object has methods"),Wt(!n,"it has both a memo and a method");let f=o?bn:au;Wt(Ji(e).length<=f,"its arguments are too long")}function Op(e,t,r){let{payee:o,asset:n,id:s}=e;if(!([t,...t.ancestors].some(({hash:f})=>f===e.network)&&[o,n].every(f=>!f||fn(f)===t.address_prefix)))throw new M("wrong_network","the request is for another network");Wt(!s||qo(s)<=r+zA,"its id is dated in the future");let i=o&&ue(o),l=i&&be(i,t.registry($e(i,t.level)));Wt(!l,"its payee is a registry")}var Ji=e=>e.arguments??Io([]);function kn(e){let{payee:t,amount:r=0n,memo:o="",method:n}=e;return{payee:ue(t),amount:r,memo:n===void 0?We(o):su(n,Ji(e))}}function Bp({payee:e,amount:t,memo:r},o){let n=he(o,e,Se(8,t),r);return Ae("smt 2027-01-03 wallet request",n)}function Ho(e){let t=No(e.id);return Qf(qo(t),Bp(kn(e),ka(t)))}var Lp=1e7;function uu(e,t,r){let o=Io(r);if(o.length>au)throw new M("invalid_value",`the arguments have ${o.length} bytes; at most ${au} are allowed`);return{object:e,method:t,arguments:o,fuel:Lp}}var fw="smt 2026-12-22 operation",XA=64,iu=12e4,YA=3e5,ZA=["ended","no_gas","rate_used_up","unknown_object","expires_too_late","request_too_large","bad_signature","invalid_terms"],dw=["unknown_method","no_such_method","invalid_arguments","out_of_fuel","panicked","trapped"],JA="the endpoint says that the call can no longer run, and that too few replicas remember whether it has: read the object's state. If the id is fresh, this device's clock is behind: make ids with `connection.newId`",QA=8,fu=class{#e;#t;#r;#n=new Map;#o=new Map;#s=new Map;constructor(t,r,o){this.#e=t,this.#t=r,this.#r=o}newest(t){let[r,o]=[this.#o.get(t)??0n,this.#s.get(t)??0n];return r>o?r:o}recordOrdinal(t,r){return r instanceof M?/^\d{1,19}$/.test(r.details.ordinal??"")&&this.recordOrdinal(t,BigInt(r.details.ordinal)):(r>(this.#o.get(t)??0n)&&this.#o.set(t,r),!0)}beginConfirmedRead(t){this.#s.get(t)||(this.#s.set(t,this.newest(t)),this.#o.delete(t));let r=this.#s.get(t);return o=>{this.recordOrdinal(t,o)&&this.#s.get(t)===r&&this.#s.delete(t)}}async make(t,r,o={},n){let s={unsigned:r,signer:t,decided:n,id:void 0,isSigned:!1};try{return r.id===void 0?await this.#i(s,o):(s.id=No(r.id),await this.#a(s,s.id,new ve(o)))}catch(a){throw a instanceof M?yn(a,s):a}}async signAlone(t,r,o){let n=new ve(o),s=await this.#e.network(n),a=await this.#r.aheadMs(lu(r,s),r.object,n),i={unsigned:r,signer:t,id:void 0,isSigned:!1},l={lane:mo(8),seq:0,expiresMs:Date.now()+a+iu};return(await this.#t.until(Rp(i,s,l),n)).operation}async#a(t,r,o){let n=await this.#e.network(o);o.check();let s=await this.#t.until(Rp(t,n,cu(r)),o),a=await this.#e.repeat(()=>this.#f(s,n,o).catch(Tt),o).catch(f=>{throw Bo("the call may have run, so repeat it with the same id",f)});if(a instanceof M)throw this.#e.leave(a),a;let{ran:i,...l}=a;return t.decided?.(l),i&&this.recordOrdinal(t.unsigned.object,i.ordinal),hw(t.unsigned,i,l.message)}async#f(t,r,o){let n=a=>this.#e.call(a,{operation:t.operation},o),s=await n("smt_submitOperation").then(()=>{},a=>a);try{let{verdict:a,message:i}=await nu(()=>n("smt_getVerdict"),o);return{ran:Cp(He(a),r,t),verdict:a,message:i}}catch(a){if(!(a instanceof M&&sa(a)))throw a;if(s&&uw(s)&&!cw(s,o))return s;if(a.is("too_old"))return new M("too_old",JA);throw a.is("not_yet")?s&&!Mp(s)?s:_a(a.kind,a.message):a}}async#i(t,r){let{object:o,payer:n}=t.unsigned,s=`${o} ${le(Qt(t.signer))} ${n}`,a=this.#n.get(s)??{signed:Promise.resolve()};this.#n.set(s,a);let i=new ve(r,1/0),l=p=>r.timeout===void 0?new ve(r,p):i,f=this.#c(t,a,a.signed,l(Sa),i);a.signed=Promise.allSettled([a.signed,f]).then(()=>{});let{network:u,call:c,lane:d}=await f;try{let p=await this.#l(c,l(iu+Sa));return this.recordOrdinal(o,p.ordinal),d.mayBeGuest=p.isGuest&&u.prices!==void 0,p}catch(p){throw!this.recordOrdinal(o,p)&&a.lane===d&&(a.lane=void 0,this.#r.forget(lu(t.unsigned,u))),p}finally{d.inFlight--,d.freed?.()}}async#c(t,r,o,n,s){let{unsigned:a}=t,i=await this.#e.network(n),l=lu(a,i),f=await this.#r.aheadMs(l,a.object,n);await this.#t.until(o,s);let u=i.prices!==void 0&&!mw(a,i),c=await this.#u(r,f,u,s);s.check();let d=Date.now()+f,p={lane:c.number,seq:c.next,expiresMs:d+iu},g=await this.#t.until(Rp(t,i,p),s);return c.next++,c.inFlight++,c.signedAt=d,{network:i,call:g,lane:c}}async#u(t,r,o,n){for(;;){let s=Date.now()+r;t.lane?.inFlight===0&&s>t.lane.signedAt+iu/2&&(t.lane=void 0);let a=t.lane??={number:mo(8),next:0,inFlight:0,mayBeGuest:o,signedAt:s};if(a.inFlight<(a.mayBeGuest?1:XA))return a;await this.#t.until(new Promise(i=>a.freed=i),n)}}async#l({hash:t,operation:r},o){let n=this.#t.endpoints>1?QA:0,s,a=l=>{s=l;let f=l.is("rate_used_up")?cw(l,o):l.retryable||l.is("seq_conflict","wrong_network")||l.is(...Ap)&&n-- >0;throw l.copy({retryable:f&&!Mp(l)})},i=async()=>{s=void 0;let l=await this.#e.call("smt_submitOperation",{operation:r},o).catch(a);if((l.id??t)!==t)throw qe("it is about another call");let[f,u]=[qr(l,"answer"),ze(l,"ordinal")];return{answer:f,ordinal:u,isGuest:l.guest===!0}};return this.#e.repeat(i,o).catch(l=>{throw Mp(l)?l:s&&uw(s)?s.copy({retryable:!1}):Bo("the call is signed and may have run, or may still run",l,{id:t,operation:r}).copy({retryable:!1})})}},cu=e=>({lane:Ae("smt 2027-01-03 request lane",ka(e)).subarray(0,8),seq:0,expiresMs:qo(e)+YA});function pw(e,t,r,{verdict:o,message:n}){let{lane:s,expiresMs:a}=cu(t.id),[i,l]=[ue(t.object),BigInt(a)*1000n],f=Cp(He(o),e,{object:i,caller:r,lane:s,expiresUs:l});return hw(t,f,n)}var lu=({object:e},{address_prefix:t,level:r})=>$e(ue(e,t),r),mw=(e,t)=>e.payer==="caller"||be(ue(e.object),t.registry(lu(e,t)));async function Rp(e,t,{lane:r,seq:o,expiresMs:n}){let{unsigned:s,signer:a}=e,i=ue(s.object,t.address_prefix),[l,f]=[Qt(a),BigInt(n)*1000n],u=he(Se(4,t.network),i,l,r,Se(8,o),Se(8,f),Se(8,s.fuel),Se(1,mw(s,t)?1:0),Se(4,s.method),Se(4,s.arguments.length),s.arguments),c=le(await da(a,fw,u));return e.isSigned=!0,{object:i,caller:l,lane:r,expiresUs:f,hash:le(Ae(fw,u)),operation:c}}function hw(e,t,r){if(!t){let u="the call has expired without running; to call after all, make a new id";throw new M("expired",u).copy({final:!0})}let{ordinal:o,method:n,answer:s,failure:a=""}=t,i={ordinal:String(o)};if(n!==e.method||!be(t.arguments,aw(e.arguments))){let u="this id has run another method or other arguments; each call needs its own id";throw new M("id_mismatch",u,!1,i).copy({final:!0})}if(s)return{answer:s,ordinal:o,isGuest:!1};let l=typeof r=="string"?r.slice(0,2e3):a,f=!dw.includes(a);throw new M(a,l,!1,i,void 0,f).copy({final:!0})}var uw=e=>!("ordinal"in e.details)&&(e.is(...ZA)||"tried"in e.details&&(e.refused||e.is(...dw))),cw=(e,t)=>e.is("rate_used_up")&&(Number(e.details.retry_after_ms)||0)<t.leftMs,Mp=e=>"ordinal"in e.details||e.is("operation_expired","seq_used");async function du(e,t,r,o,n={}){let[s,a]=[hs(o.header,Do),t.succession(r)];a.at(s.epoch).owns(s)||await gw(e,t,r,n);let i=o.signatures.map(l=>({replica:Gi(l,"replica"),signature:He(l.ed25519,64),jub:He(l.jub,64)}));return a.certify(s,i),s}async function gw(e,t,r,o={}){let n={shard:Jf(r,t.level)},{hand_overs:s}=await e.call("smt_getHandOvers",n,o);X(s.length<=xn,"there are too many hand-overs"),t.succession(r).follow(s.map(a=>hs(a,_o)))}function hs(e,t){let r=new Ve(He(e)),o=t(r);return r.end(),o}var eT=6e4,tT=2e3,rT=864e5,pu=class{#e;#t=new Map;#r=new Map;constructor(t){this.#e=t}async newId(t,r){let o=await this.#e.network(r),n=$e(ue(t,o.address_prefix),o.level),s=this.#t.get(n)??xw(()=>this.#n(o,t));this.#t.set(n,s);let a=await this.#e.until(s(),r);return Qf(Date.now()+a)}aheadMs(t,r,o){let n=this.#r.get(t)??xw(()=>this.#o(r));return this.#r.set(t,n),this.#e.repeat(n,o)}forget(t){this.#r.delete(t)}#n(t,r){let o=new ve({},tT),n=async()=>{let s=await this.#e.call("smt_getProof",{address:r},o),a=Number(hs(s.header,Do).timeUs/1000n)-Date.now();if(a<=0)return 0;let i=$e(ue(r),t.level);return await du(this.#e,t,i,s,o),a};return this.#e.repeat(()=>n().catch(Tt),o).catch(()=>0)}async#o(t){let r=await this.#e.call("smt_getTime",{object:t},{}).catch(Tt),o=Number(ze(r,"time_us")/1000n)-Date.now();if(o<=rT)return o;throw new M("wrong_clock",`this device's clock is ${Math.floor(o/36e5)} hours behind the shard's time; if it is right, use another node or tell the operators`)}};function xw(e){let t;return va(async()=>((!t||Math.abs(Date.now()-t.at)>eT)&&(t={value:await e(),at:Date.now()}),t.value))}var Qi=2**20,oT=512*Qi,Ea=class{#e="";#t=[];async finish(t,r){let o=t.file_bytes;if(t.file!==void 0||typeof o!="number"||o>oT)return t;let n=JSON.stringify([t.hash,o]);n!==this.#e&&([this.#e,this.#t]=[n,[]]);let s=this.#t;for(let a=s.length*Qi;a<o;a+=Qi){let{part:i}=await r({offset:a}),l=()=>He(i,Math.min(Qi,o-a));s[a/Qi]=$i("wrong_network","the endpoint's genesis is incomplete",l)}return this.#t=[],{...t,file:he(...s)}}};function nT(e){return typeof e=="bigint"?`${e}n`:typeof e=="string"?"this text":Array.isArray(e)?`a list of ${e.length}`:e instanceof Uint8Array?`${e.length} bytes`:Object(e)===e?"this object":String(e)}function qt(e,t,r){if(!t)throw new M("invalid_value",`${r} is needed, not ${nT(e)}`);return e}var Pa=(e,t)=>qt(e,Array.isArray(e)&&(t??e.length)===e.length,t===void 0?"a list":`a list of ${t}`);function gs(e,t){try{return t()}catch(r){throw r instanceof M&&(r.message=`${typeof e=="number"?`item ${e}`:e}: ${r.message}`),r}}var yw=(e,t)=>{let r=o=>qt(o,typeof o===e,t);return{write:r,read:r}},Ca=(e,t)=>{let r=o=>qt(o,Number.isInteger(o)&&e<=Number(o)&&Number(o)<=t,`a whole number from ${e} to ${t}`);return{write:r,read:r}},Ip=(e,t)=>{let r=o=>qt(o,typeof o=="bigint"&&e<=o&&o<=t,`a bigint from ${e} to ${t}`);return{write:r,read:o=>r(typeof o=="number"&&Number.isInteger(o)?BigInt(o):o)}},ww=e=>{let{write:t,read:r}=Ip(e,e+2n**128n-1n),o=e<0n?BigInt.asIntN:BigInt.asUintN;return{write:(n,s)=>t(n,s)===BigInt.asIntN(65,n)?n:Ro(BigInt.asUintN(128,n),16),read:(n,s)=>n instanceof Uint8Array&&n.length===16?o(128,St(n)):r(n,s)}},bw=(e,t)=>({write:r=>new Gf(e(qt(r,typeof r=="number"&&Number.isFinite(e(r))===Number.isFinite(r),t))),read:r=>qt(r,typeof r=="number","a number")}),_w=e=>qt(e,typeof e=="string"&&/^\P{Cs}$/u.test(e),"one character");function sT(e){return Array.isArray(e)?Uint8Array.from(e,(t,r)=>gs(r,()=>pe.u8.read(t,""))):typeof e!="string"?qt(e,e instanceof Uint8Array,"a Uint8Array"):Re(qt(e,e.length%2===0&&!/[^0-9a-f]/i.test(e),"a Uint8Array, or two hex digits for each byte,"))}var kw=e=>{let t=r=>qt(r,(e??r.length)===r.length,`a string of ${e} bytes`);return{write:r=>t(sT(r)),read:r=>t(new Uint8Array(qt(r,r instanceof Uint8Array,"a string of bytes")))}},Sw=(e,t)=>({write:(r,o)=>t.write([...qt(r,r instanceof e||Array.isArray(r),`a ${e.name}`)],o),read:(r,o)=>new e(t.read(r,o))});function aT(e){if(!Array.isArray(e))return pe.record(e);let t=pe.tuple(...e);return{write:(r,o)=>t.write(e.length>1?r:e.map(()=>r),o),read:(r,o)=>{let n=e.map((s,a)=>s.read(Pa(r)[a]??null,o));return e.length>1?n:n[0]}}}function vw(e){let[t=null,...r]=Array.isArray(e)?e:[e];return[pe.u32.read(t,""),r]}var pe={bool:yw("boolean","true or false"),string:yw("string","a text"),u8:Ca(0,2**8-1),u16:Ca(0,2**16-1),u32:Ca(0,2**32-1),u64:Ip(0n,2n**64n-1n),i8:Ca(-(2**7),2**7-1),i16:Ca(-(2**15),2**15-1),i32:Ca(-(2**31),2**31-1),i64:Ip(-(2n**63n),2n**63n-1n),u128:ww(0n),i128:ww(-(2n**127n)),f32:bw(Math.fround,"a number in the range of f32"),f64:bw(Number,"a number"),char:{write:_w,read:_w},bytes:kw(),byteArray:kw,unit:{write:()=>null,read:()=>{}},address:{write:(e,t)=>ue(qt(e,typeof e=="string","an address"),t),read:(e,t)=>at(qt(e,e instanceof Uint8Array&&e.length===32,"an address"),t)},option:e=>({write:(t,r)=>t===null?null:e.write(t,r),read:(t,r)=>t===null?null:e.read(t,r)}),list:(e,t)=>({write:(r,o)=>Array.from(Pa(r,t),(n,s)=>gs(s,()=>e.write(n,o))),read:(r,o)=>Pa(r,t).map(n=>e.read(n,o))}),set:e=>Sw(Set,pe.list(e)),map:(e,t)=>Sw(Map,pe.list(pe.tuple(e,t))),tuple:(...e)=>({write:(t,r)=>(Pa(t,e.length),e.map((o,n)=>gs(n,()=>o.write(t[n],r)))),read:(t,r)=>(Pa(t,e.length),e.map((o,n)=>o.read(t[n],r)))}),record:e=>{let t=Object.entries(e);return{write:(r,o)=>(qt(r,typeof r=="object"&&r!==null,"a record"),t.map(([n,s])=>gs(n,()=>s.write(r[n],o)))),read:(r,o)=>{let n={...e};return t.forEach(([s,a],i)=>n[s]=gs(s,()=>a.read(Pa(r)[i]??null,o))),n}}},choice:(...e)=>({write:t=>e.indexOf(qt(t,e.includes(t),`one of ${e.join(", ")}`)),read:t=>e[vw(t)[0]]??"unknown"}),variants:(...e)=>{let[t,r]=[pe.choice(...e.map(([o])=>o)),e.map(([,o])=>aT(o))];return{write:(o,n)=>{let{tag:s,value:a}=qt(o,Object(o)===o,"an object with a tag"),i=gs("tag",()=>t.write(s,n)),l=gs(s,()=>r[i].write(a,n));return l.length>0?[i,...l]:i},read:(o,n)=>{let[s,a]=vw(o),[i,l]=[t.read(s,n),r[s]?.read(a,n)];return l===void 0?{tag:i}:{tag:i,value:l}}}}},Up=e=>Object.fromEntries(e.map(({name:t,type:r})=>[t,$r(r)])),iT=e=>e.every(({name:t},r)=>t===`${r}`)?Object.values(Up(e)):Up(e);function $r(e){return typeof e=="string"?pe[e]:"option"in e?pe.option($r(e.option)):"list"in e?pe.list($r(e.list)):"tuple"in e?pe.tuple(...e.tuple.map($r)):"bytes"in e?pe.byteArray(e.bytes):"array"in e?pe.list($r(e.array),e.len):"set"in e?pe.set($r(e.set)):"map"in e?pe.map($r(e.key),$r(e.map)):"record"in e?pe.record(Up(e.fields)):e.cases.every(t=>typeof t=="string")?pe.choice(...e.cases):pe.variants(...e.cases.map(t=>typeof t=="string"?[t,[]]:[t.name,iT(t.fields)]))}var lT=/[\n\u200c\u200d\u180e\u0600-\u0605\u06dd\u070f]|\u{1f3f4}[\u{e0030}-\u{e007a}]{3,7}\u{e007f}/u,fT=new RegExp(`(${lT.source})|[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]`,"gu"),Ke=e=>e.replace(fT,(t,r)=>r??"\uFFFD");function mu(e){let t=o=>ze(e?.gas,o),r={memberRate:t("member_rate"),guestsRate:t("guests_rate")};return{sponsor:dt(e?.gas,"sponsor"),balance:t("balance"),kept:t("kept"),...r}}function Aw(e){return{fuel:ze(e,"fuel"),gas:ze(e,"gas"),price:e.price===void 0?0n:ze(e,"price")}}var Fp=162,Ew=105,uT=1024,Dp=64,cT=128,qp=new Uint8Array(32);function hu(e,t,r){let o=new Ve(e),n=pT(r),s=o.number(1),a=s,i=Array.from({length:o.number(1)},()=>{let[u,c,d]=[o.number(1),o.number(1),o.u64()],p=n[s+u];X(u<=Ew&&p!==void 0&&(p===2?c===cT:c<4),"a level of its path is malformed");let g=p===2?[o.take(32)]:Pw(o,c,2),b=Ow(s,u,d,Cw(n.slice(s,s+u)));return s+=u+1,{child:p,others:g,sum:d,tail:b}}),l=dT(o,r,n,s);o.end();let f=i.reduceRight((u,{child:c,others:d,tail:p})=>c===2?yT(d[0],he(u,p)):xo(he(...d.toSpliced(c,0,u),p)),l.hash);return X(a===(be(f,qp)?0:t.depth),"its path begins at another depth"),X(be(f,t.hash)&&(i[0]??l).sum===t.sum,"its path leads to another root"),l.value}function dT(e,t,r,o){let n=e.number(1);if(n===0)return{hash:qp,sum:0n};if(n===1){let[f,u]=[e.u64(),e.number(2)];X(u<=uT,"a value is too long");let c=e.take(u),d=u<=Dp?c:xo(c,{key:We("smt-trie leaf value BLAKE3 key 1")});return{hash:Tw(t,d,o,f,u),sum:f,value:c}}if(n===2){let[f,u,c]=[e.take(32),e.u64(),e.number(2)];return X(!be(f,t),"it shows the key itself as another one"),{hash:Tw(f,e.take(c<=Dp?c:32),o,u,c),sum:u}}X(n===3,"the end of its path is malformed");let s=e.number(1),[a,i,l]=[e.take(Math.ceil(s/5)),e.number(1),e.u64()];return X(s<=Ew&&o+s<Fp&&i<8,"the end of its path is malformed"),X(!be(a,Cw(r.slice(o,o+s))),"its path ends before the key's"),{hash:xo(he(...Pw(e,i,3),Ow(o,s,l,a))),sum:l}}function pT(e){return[...(St(e)*3n**BigInt(Fp)>>256n).toString(3).padStart(Fp,"0")].map(Number)}var Cw=e=>Uint8Array.from({length:Math.ceil(e.length/5)},(t,r)=>parseInt(e.slice(5*r,5*r+5).join("").padEnd(5,"0"),3)),Pw=(e,t,r)=>Array.from({length:r},(o,n)=>t>>n&1?e.take(32):qp),Np=(e,t)=>he(e,new Uint8Array(t-e.length)),Ow=(e,t,r,o)=>he(Uint8Array.of(1,e,t),Se(8,r),Np(o,21)),Tw=(e,t,r,o,n)=>xo(Np(he(e,Np(t,Dp),Uint8Array.of(2,r,0),Se(8,o),Se(2,n)),128)),mT=[1779033703,3144134277,1013904242,2773480762],hT=[2,6,3,10,7,0,4,13,1,11,12,5,9,14,15,8],gT=[[0,4,8,12],[1,5,9,13],[2,6,10,14],[3,7,11,15],[0,5,10,15],[1,6,11,12],[2,7,8,13],[3,4,9,14]],xT=10;function yT(e,t){let r=a=>{let i=new Ve(a);return Array.from({length:a.length/4},()=>i.number(4))},o=Uint32Array.from([...r(e),...mT,0,0,t.length,xT]),n=(a,i,l,f,u)=>{o[a]=o[a]+o[i]+l;let c=o[f]^o[a];o[f]=c>>>u|c<<32-u},s=r(t);for(let a=0;a<7;a++){for(let[i,[l,f,u,c]]of gT.entries())n(l,f,s[2*i],c,16),n(u,c,0,f,12),n(l,f,s[2*i+1],c,8),n(u,c,0,f,7);s=hT.map(i=>s[i])}return he(...Array.from({length:8},(a,i)=>Se(4,(o[i]^o[i+8])>>>0)))}function Bw(e,t,r,o){let n=new Ve(e),{accounts:s,supply:a}=Hp(n,t),i=n.take(n.number(4));n.end();let l=hu(i,{hash:s,sum:a,depth:o},r);if(!l)return{balance:0n,nextSeq:0n};X(l.length===16,"the account is malformed");let f=new Ve(l);return{balance:f.u64(),nextSeq:f.u64()}}function Rw(e,t,r,o){let n=new Ve(e),{objects:s}=Hp(n,t),a=n.number(1)===0?void 0:n.take(n.number(4)),i=n.take(n.number(4));n.end();let l=hu(i,{hash:s,sum:0n,depth:0},Ae("smt 2026-12-22 object key",he(r,o)));return X(a?l&&be(l,Ae("smt 2026-12-22 object value",a)):!l,"the state has another value"),a}var Mw=(e,t)=>Ae("smt 2026-11-20 transaction key",he(e,Se(8,t)));function Lw(e,t){let{history:r}=Hp(e,t),[o,n,s]=[e.u64(),e.take(4),e.take(32)],[a,i]=[e.take(e.number(4)),e.take(e.number(4))],l=Ae("smt 2026-11-20 epoch transactions",he(Se(8,o),s,n)),f=wT(a,l,o-1n,t.epoch);return X(be(Ae("smt 2026-11-20 history root",he(Se(8,t.epoch),f)),r),"it is of another history"),{epoch:o,valueOf:u=>hu(i,{hash:s,sum:0n,depth:0},u)}}function Hp(e,{stateRoot:t}){let r=e.at,[o,n]=[e.take(32),e.u64()];e.take(64);let[s,a]=[e.take(32),e.take(32)];return e.take(40),X(be(Ae("smt 2026-11-20 shard state",e.since(r)),t),"it is of another state than its header"),{accounts:o,supply:n,history:s,objects:a}}function wT(e,t,r,o){let n=new Ve(e);X(n.u64()===r&&n.u64()===o&&r<o,"it is of another epoch");let s=(i,l)=>xo(he(i,l),{key:We("smt-trie history node BLAKE3 k 1")}),a=xo(t,{key:We("smt-trie history leaf BLAKE3 k 1")});for(let[i,l]=[r,o-1n];l>0n;[i,l]=[i>>1n,l>>1n])i%2n===1n?a=s(n.take(32),a):i<l&&(a=s(a,n.take(32)));return n.end(),a}var Iw=We("hist"),bT=128,_T=512,kT=2,ST=0,jp=2,$p="it is from before a restart. `smt-node verify` exchanges it for a valid one",el=e=>be(e.subarray(0,Iw.length),Iw);function Sn(e,t,r,{mustBeSigned:o=!1,refuseClosed:n=!1}={}){let{address_prefix:s}=t,{header:a,signatures:i,handOvers:l,slot:f,tag:u,reader:c}=Wp(e);X(u===jp||u===ST&&!o,"it is not of a payment");let{id:d,payer:p,payee:g,amount:b,seq:y,memo:k=new Uint8Array,...w}=(u===jp?AT:vT)(c,f.valueOf);c.end();let v=new Ve(a.home),[_,T,E]=[v.number(4),v.number(1),v.number(4)];X(u!==jp||$e(p,T)===E,"the payer is in another shard"),X((r?[r]:[p,g]).some(D=>$e(D,T)===E),"it is of another shard");let R={id:le(d),payer:at(p,s),payee:at(g,s),amount:b,memo:k,memoText:ko(k),seq:y,network:_,epoch:f.epoch,receipt:le(e),signers:i.map(({replica:D})=>D),...w},B=t.ancestors.find(D=>D.network===_);if(B){let D=B.lastHeaders.some(H=>be(H,a.digest));return X(D&&i.length+l.length===0,$p),{...R,served:{since:0n,until:a.epoch}}}X(T===t.level,"it is of another network");let $=t.succession(E),F=$.follow(l),L=F.at(-1);X(L.owns(a),"it is of another committee"),X(be($.at(a.epoch).digest,L.digest),"its committee had closed before"),n?$.certify(a,i):L.checkHeader(a,i);let W=$.handOvers[F.length-1]?.header.epoch;return{...R,served:{since:L.since,...W!==void 0&&{until:W}}}}function Wp(e){let t=new Ve(bo(e,"hist")),[r,o]=[Do(t),wp(t)],n=t.list(xn,()=>_o(t)),s=Lw(t,r),a=t.number(1);return{header:r,signatures:o,handOvers:n,slot:s,tag:a,reader:t}}function vT(e,t){let r=e.at-1,[o,n,s,a,i]=[e.take(32),e.u64(),e.take(32),e.take(32),e.u64()],l=TT(e,i),f=t(Ae("smt 2026-12-30 history record",e.since(r)));return X(f?.length===1&&f[0]===kT,"the history does not have its record"),{id:s,payer:o,payee:a,amount:l.adjustment?0n:i,seq:n,...l}}function AT(e,t){let{id:r,payerKey:o,signature:n,payee:s,amount:a,seq:i,memo:l,requestId:f}=Zi(e),u=_n(o),c=t(Mw(u,i));return X(c?.[0]===0&&be(c.subarray(1),r),"the history does not have the payment"),X(Vi(n,r,o),"the payer has not signed"),{id:r,payer:u,payee:s,amount:a,seq:i,memo:l,...f&&{requestId:f}}}function TT(e,t){let r=e.number(1);return r===0?{memo:e.sized(Aa)}:r===1?{answer:e.sized(bn)}:r===4?{adjustment:e.number(1)?-t:t}:(X(r===2,"its credit is malformed"),{refusal:{kind:ko(e.sized(bT)),text:ko(e.sized(_T))}})}var ET=109,CT=1024,PT=10,OT=fs(16,e=>Ae("smt 2026-11-20 batch header",e)),BT=fs(256,(...e)=>Ae("smt 2026-11-20 applied",he(...e))),Uw=fs(256,(e,t)=>Ae("smt 2026-11-20 batch node",he(e,t))),RT=fs(16,e=>_n(e));function Oa(e,t,r){if(el(e))return Sn(e,t,void 0,{mustBeSigned:!0});let{network:o,address_prefix:n,level:s}=t,a=new Ve(bo(e,"rcpt")),i=a.number(4);X(!t.ancestors.some(N=>N.network===i),$p),X(i===o&&a.number(1)===s,"it is of another network");let[l,f,u]=[a.number(4),a.take(32),a.number(1)];a.take(8);let[c,d]=[a.take(32),a.number(2)];a.take(25);let p=OT(a.since(0)),{id:g,payerKey:b,payee:y,amount:k,memo:w,seq:v,requestId:_,...T}=Zi(a);X(T.network===o,"the payment is of another network");let E=a.number(2),R=a.list(PT,()=>a.take(32));X(E<d&&d<=CT,"the payment has no place in the batch"),X(be(MT(T.bytes,E,d,R),c),"the payment is not in the batch");let B=a.list(Fo,()=>{let N=a.at,Z=a.number(1);X(a.number(2)===d,"a signature is of another batch");let Y=a.take(Math.ceil(d/8));X((Y[E>>3]>>(E&7)&1)===1,`replica ${Z} has not applied the payment`),X(d%8===0||Y.at(-1)>>d%8===0,"it has spare bits");let ee=a.u64(),oe=BT(f,p,a.since(N));return{replica:Z,openEpoch:ee,applied:oe,signature:a.take(64)}}),$=a.list(xn,()=>_o(a));a.end();let F=RT(b);X($e(F,s)===l,"the payer is in another shard"),X(r&&be(r,T.bytes)||Vi(T.signature,g,b),"the payer has not signed");let L=t.succession(l),W=L.follow($),D=W.at(-1),H=W.slice(-2).find(N=>be(N.digest,f));X(H&&u<H.members.length,"it is of another committee"),H.checkQuorum(B,N=>B[N].applied);let G=B.reduce((N,{openEpoch:Z})=>Z>N?Z:N,0n);X(H===D||G<=D.since,"its committee had closed before");let j=L.handOvers[W.indexOf(H)]?.header.epoch;return X(be(L.at(H.since).digest,H.digest)&&(j===void 0||B.some(({openEpoch:N})=>N<=j+1n)),"its committee had closed before"),{id:le(g),..._&&{requestId:_},payer:at(F,n),payee:at(y,n),amount:k,memo:w,memoText:ko(w),seq:v,network:o,epoch:G,receipt:le(e),signers:B.map(({replica:N})=>N),served:H===D?{since:H.since}:{since:H.since,until:D.since-1n}}}var Fw=e=>Zi(el(e)?Wp(e).reader:new Ve(bo(e,"rcpt").subarray(ET)));function MT(e,t,r,o){let n=Ae("smt 2026-11-20 batch leaf",e),s=0;for(let[a,i]=[t,r];i>1;[a,i]=[a>>1,i+1>>1]){if(a%2===0&&a===i-1)continue;let l=o[s++];X(l,"its path is too short"),n=a%2?Uw(l,n):Uw(n,l)}return X(s===o.length,"its path is too long"),n}var Vp="oldest",LT=100,IT=256,UT=500,FT=20,DT=8,tl=e=>us(e)&&e.length<=IT;async function*Nw(e,t,r){ue(t);let o,n,s=new ve(r);do{let a=async()=>{let f=await e.call("smt_getAccountHistory",{address:t,before:o},s);try{let u=Ww(f,t);return X(u.every(({cursor:c},d)=>c<(u[d-1]?.cursor??n??"g")),"its entries are out of order"),X(f.next===void 0||tl(f.next)&&f.next!==o,"its next page is malformed"),{entries:u,next:f.next}}catch(u){return Tt(u)}},{entries:i,next:l}=await e.repeat(a,s);yield*i,i.length>0&&(s=new ve(r)),[o,n]=[l,i.at(-1)?.cursor??n]}while(o!==void 0)}function qw(e,t,r){ue(t);let o=new ve(r);return e.repeat(async()=>{let n={address:t,after:"now"},{next:s}=await e.call("smt_getAccountHistory",n,o);if(!tl(s))throw qe("its next page is malformed");return s},o)}var Hw=(e,t,r)=>jw(r,o=>$w(e,t,o,n=>n,r));function gu(e,t,r){let o=({payment:n,time:s,cursor:a})=>({...n,time:s,cursor:a});return jw(r,n=>$w(e,t,n,o,r,"received"))}function jw(e,t){let r={cursor:e?.after!==Vp&&e?.after||void 0},o=()=>r.cursor;return Object.defineProperty(t(r),"cursor",{get:o})}function Dw(e,t,r){return r?"returned":t===e&&!er(ue(t))?"collected":"received"}async function*$w(e,t,r,o,n={},s){let a=n.after===Vp,i=a?"":n.after??"";if(!tl(i))throw new M("invalid_value",'`after` must be a cursor, or "oldest"');let l=typeof t=="function"?await t():t;ue(l);let f=await e.network(new ve(n,1/0)),u=ue(l,f.address_prefix),c=l.toLowerCase(),d,p=i,g=0,b=0;function y({adjusted:T,direction:E,counterparty:R,returned:B}){return T?"adjusted":E==="out"?"paid":Dw(c,R,B)}async function k({id:T,cursor:E},R){try{let B={id:T,address:c,cursor:E},{receipt:$}=await e.call("smt_getHistoryReceipt",B,R);return Sn(He($),f,u)}catch(B){if(sr(B,"not_yet")&&++b%FT>0)return;throw B}}async function w(T,E){let[{id:R,time:B,cursor:$},F]=[T,y(T)],L=F==="paid"||F==="adjusted"?c:T.counterparty,W=ue(L),H=$e(W,f.level)===$e(u,f.level)&&!er(W)&&F!=="collected"&&T.network===void 0?Oa(He((await e.call("smt_getReceipt",{id:R},E)).receipt),f):await k(T,E);if(!H)return;let G=!!(H.answer||H.refusal),j=H.payee===c&&H.amount>0n&&F===Dw(c,L,G),N=H.adjustment?F==="adjusted":F==="paid"||j;X(H.id===R&&H.payer===L&&N,"the receipt does not match its entry");let Z=G?0n:f.feeOf(H),Y=H.adjustment??(F==="paid"?-H.amount-Z:H.amount);return{kind:F,amount:Y,payment:H,time:B,cursor:$}}async function v(T){for(;;){if(r.cursor=i||void 0,!d){let F={address:c,after:i||(a?Vp:"")},L=await e.call("smt_getAccountHistory",F,T),W=Ww(L,c);X(W.every(({cursor:D},H)=>D>(W[H-1]?.cursor??i)),"its entries are out of order"),X(tl(L.next)&&L.next>=(W.at(-1)?.cursor??i),"its next page is malformed"),d={entries:W,next:L.next}}let{entries:E,next:R}=d,B=E.findIndex(F=>!s||y(F)===s);if(B<0){if([i,d]=[R,void 0],E.length===0)return;continue}let $=await w(E[B],T);return $?([i,d,b]=[$.cursor,{entries:E.slice(B+1),next:R},0],$):void 0}}function _(T){if(d=void 0,g=sr(T,"pruned","undone","invalid_params")?g+1:0,g<DT)return Tt(T);if(!sr(T,"pruned")&&i!==p){i=p;return}let{kind:E,message:R,details:B}=T,$='. Use a node with an archive, or pass "oldest" as `after` to accept a part';throw new M(E,E==="pruned"?R+$:R,!1,B)}for(let T=new ve(n,1/0);;){let E=await e.repeat(()=>v(T).catch(_),T);g=0,E?(p=i,yield o(E),T=new ve(n,1/0)):await e.until(ou(UT),T)}}function Ww({entries:e},t){return X(Array.isArray(e)&&e.length<=LT,"its entries are malformed"),e.map(r=>{let{id:o,direction:n,counterparty:s,stage:a,cursor:i,returned:l=!1,collected:f=!1}=r,u=He(r.memo),c=new Date(dt(r,"time"));X(!Number.isNaN(c.getTime()),"an entry has no time"),He(o,32),ue(s,fn(t));let d=typeof l=="boolean"&&typeof f=="boolean",p=(n==="in"||n==="out")&&typeof a=="string"&&/^[a-z_]{1,32}$/.test(a);X(d&&p&&tl(i)&&u.length<=Aa,"an entry is malformed");let g=k=>r[k]===void 0?void 0:ze(r,k),b={amount:ze(r,"amount"),fee:g("fee")??0n,seq:ze(r,"seq"),epoch:g("epoch")},y=r.refusal!==void 0&&{refusal:{kind:dt(r.refusal,"kind"),text:dt(r.refusal,"text")}};return{id:o,direction:n,counterparty:s,...b,time:c,memo:u,memoText:ko(u),stage:a,returned:l,...y,collected:f,adjusted:r.adjusted===!0,...Number.isInteger(r.network)&&{network:r.network},cursor:i}})}var NT="smt 2026-12-28 login",qT=72,xu=class{#e;#t;#r=new Map;constructor(t,r){this.#e=t,this.#t=r}request(t,r,{signer:o,needsLogin:n},s,a){if(!o)return this.#t.request(t,r,s,a);let i=le(Qt(o)),l=(c,d)=>{let p=g=>{if(!g.is("login_required","bad_login"))return a(g);this.#o(i,c),d(g)};return this.#t.request(t,r,s,p,c?.hex)},f=async()=>{let c=this.#n(i)??{generation:this.#t.generation,signing:this.#s(o)};this.#r.set(i,c);try{c.hex=await c.signing,this.#t.expect(c.generation),l(c,a)}catch(d){this.#o(i,c),a(es(d))}},u=this.#n(i);return u?.hex?l(u,f):n?(f(),()=>{}):l(void 0,f)}#n(t){let r=this.#r.get(t);return r?.generation===this.#t.generation?r:void 0}#o(t,r){this.#r.get(t)===r&&this.#r.delete(t)}async#s(t){let[{generation:r},o]=[this.#t,We(this.#t.host)],{hash:n}=await this.#e.network(),s=qr(await this.#e.call("smt_getChallenge"),"challenge");if(this.#t.expect(r),s.length!==qT||!le(s).startsWith(n))throw qe("it has no challenge for this network");let a=he(s,Qt(t),Se(4,o.length),o);return le(await this.#t.until(da(t,NT,a),new ve({},1/0)))}};function HT(e){let[t,r]=[String.fromCharCode(...e.list(12,()=>e.number(1))),e.number(1)];return X(/^[A-Za-z]+$/.test(t)&&r<=18,"its currency is invalid"),{name:t,decimals:r}}function jT(e){let[t,r]=[e.number(4),le(e.take(32))],[o,n]=[e.u64(),e.number(1)],s=e.list(3**Wi,()=>e.take(48).subarray(8,40));return{network:t,hash:r,fee:o,level:n,lastHeaders:s}}var $T=2**31,Vw=296,WT=1024,VT=2**22,zw=["value","development","value","test"],rl=class{hash;network;kind;address_prefix;level;prices;currency;fee;isDevelopment;isClosed;epochMs;hasProofs;verifyingKey;ancestors=[];#e;#t=new Map;#r=new Map;constructor(t,r,o){Fr(this);let n=bo(t,"gens"),s=new Ve(n);this.network=s.number(4);let a=s.number(1);if(X(a<zw.length,"its purpose is unknown"),a===2||a===3&&s.number(1)===1){let[w,v]=[s.take(Vw),s.take(s.number(1)?Vw:0)];this.verifyingKey={bytes:he(w,v),hash:o}}this.hasProofs=o.some(w=>w!==0),this.kind=zw[a],this.address_prefix=Mi[this.kind],this.isDevelopment=this.kind==="development"&&this.network>=$T,this.level=s.number(1),X(this.level<=Wi,"it has too many shards");let i=3**this.level;this.epochMs=s.number(4),this.#e=s.list(i,()=>s.list(Fo,()=>s.take(yp))),X(this.#e.length===i&&this.#e.every(({length:w})=>w>=3),"a shard has no committee");let l=s.list(VT,()=>(s.take(32),s.u64())),f=()=>s.list(Fo*3**Wi,()=>s.take(32));f(),s.take(22),s.number(1)===1&&(this.prices={fee:s.u64(),unitPrice:s.u64(),unitsMax:s.number(4)}),this.fee=this.prices?.fee??0n,f();let u=()=>s.isAtEnd?void 0:s.number(1),c=u();this.isClosed=c===1;let d=this.isClosed?u():c;d===2&&(this.currency=HT(s));let p=d===2?u():d;p===3&&s.take(640);let g=p===3?u():p;if(X(g===void 0||g===4,"it has more than it should"),g===4){this.ancestors=s.list(WT,()=>jT(s));for(let w of s.list(i,()=>new Ve(s.take(80).subarray(32))))l.push(w.u64());s.take(45*s.number(1))}s.end();let b=l.reduce((w,v)=>w+v,0n),y=ji(Ae("smt 2026-11-20 genesis file",n)),k=ba([BigInt(this.network),...y,St(r),b,St(o)]);this.hash=le(Ro(k,32))}verifyReceipt(t){return $i("bad_receipt","the receipt proves nothing",()=>{let r=Jt(t)?t:He(t);return el(r)?Sn(r,this):Oa(r,this)})}feeOf(t){return(this.ancestors.find(({network:r})=>r===t.network)??this).fee}registry(t){let r=this.#r.get(t)??zT(this.level,t);return this.#r.set(t,r),r}succession(t){let r=this.#t.get(t);if(!r){let o=he(Se(4,this.network),Se(1,this.level),Se(4,t));r=new Zf(new Yf(o,this.#e[t])),this.#t.set(t,r)}return r}};function Ba(e,t){let r=$i("wrong_network","the endpoint's genesis cannot be verified",()=>{let{file:o,root:n,verifying_key_hash:s}=e;return X(o!==void 0,"the reply does not contain the genesis file"),new rl(Jt(o)?o:He(o),He(n,32),s===void 0?new Uint8Array(32):He(s,32))});if(t===void 0||r.hash===t.toLowerCase())return r;throw new M("wrong_network",`the endpoint belongs to another network, whose genesis hash is ${r.hash}`)}function zT(e,t){for(let[r,o]=[0,0];;r++){let n=Ae("smt 2026-12-22 built-in object",he(Se(1,e),Se(4,t),Se(4,r))).subarray(0,16),s=he(n,n.map(a=>~a));if($e(s,e)===t&&++o===2)return s}}var[GT,KT,XT,YT,ZT]=[1,2,3,12,13],Gw=524288,zp=64e3,JT=6e7,ol=e=>le(Ae("smt 2026-12-22 program",e));async function Kw(e,t,r,o){if(!Jt(t)||le(t.subarray(0,4))!=="0061736d")throw new M("invalid_value","a module is a Uint8Array with WebAssembly, as `smt-node object build` makes it");if(t.length>Gw)throw new M("invalid_value",`the module has ${t.length} bytes; at most ${Gw} are allowed`);let[n,s]=[ol(t),wn(o)],a=await yu(e,r,s);if(await QT(e,n,s))return n;let[i,l]=[ca(n,"a program's hash"),Math.ceil(t.length/zp)];for(let f=0;f<l;f++)await a(GT,i,f,t.subarray(f*zp,(f+1)*zp));return await a(KT,i,l),n}async function Xw(e,t,r,o,n){let[s,a]=[ca(t,"a program's hash"),wn(n)],{address_prefix:i}=await e.network(a),l=n?.near===void 0?void 0:ue(n.near,i),f=await yu(e,r,a,l),u=o(i),c=await f(XT,s,...l||u.length>0?[Io(u)]:[],...l?[l]:[]);if(c.length!==34||c[0]!==88||c[1]!==32)throw new M("unexpected_answer","the registry has answered no address");return at(Uo(c),i)}async function Yw(e,t,r,o,n){let s=wn(n),{address_prefix:a}=await e.network(s),i=[ue(t,a),ue(r,a)];await(await yu(e,o,s,i[0]))(YT,...i)}async function Zw(e,t,r,o,n){let[s,a]=[pe.u64.write(r,""),wn(n)],i=ue(t,(await e.network(a)).address_prefix);await(await yu(e,o,a,i))(ZT,i,s)}function QT(e,t,r){return e.repeat(async()=>{try{return ol(qr(await e.call("smt_getProgram",{program:t}),"module"))===t}catch(o){if(o instanceof M&&o.is("unknown_program"))return!1;throw o}},r)}async function Gp(e,t,r){let o=await e.network(t),{level:n,address_prefix:s}=o,a=await e.repeat(async()=>{if(r)return $e(r,n);let i=await e.call("smt_nodeInfo"),l=n===0?[]:dt(i,"shard").split(".");if(l.length!==n||!l.every(f=>/^[012]$/.test(f)))throw qe("it names no shard of this network");return l.reduce((f,u)=>3*f+Number(u),0)},t);return at(o.registry(a),s)}async function yu(e,t,r,o){let n=await Gp(e,r,o);return async(s,...a)=>{try{return(await e.calls().make(t,{...uu(n,s,a),fuel:JT},r)).answer}catch(i){throw i instanceof M&&i.kind==="no_gas"&&(i.message+="; in code, buy gas for the signer's key with `wallet.buyGas`"),i instanceof M&&["state_full","too_few_units"].includes(i.kind)&&(i.message+="; buy storage for the signer's key with `wallet.buyStorage` or `smt-node object fund`"),i}}}var eE=200,tE=10,wu=class{#e;#t;#r=new Set;#n=new Map;#o=new Map;#s=new Set;#a=!1;constructor(t,r){this.#t=r,this.#e=t}add(t){let r={...t,start:0,refusals:0};return this.#r.add(r),this.#e.isClosed?queueMicrotask(()=>this.#p(r,Hr())):this.#l(r),()=>this.#p(r)}get isEmpty(){return this.#r.size===0}opened(){for(let t of this.#r)this.#l(t)}lost(){this.#n.clear(),this.#o.clear(),this.#a=!1;for(let t of this.#r)t.id=void 0}endAll(t){for(let r of[...this.#r])this.#p(r,t)}notified(t){this.#f(t),this.#a=t.more===!0,this.#c()}patched({subscription:t,ordinal:r,patch:o,more:n}){let s=this.#n.get(t);s&&this.#u(s,()=>{s.answer=Xy(s.answer??new Uint8Array,o),this.#i(s,{ordinal:r,answer:s.answer.slice()})}),this.#a=n,this.#c()}#f({subscription:t,closed:r,event:o}){let n=this.#n.get(t);if(!n)return;if(r==="finished")return this.#p(n,new M("pruned","the node no longer has what comes next"));if(r!==void 0)return this.#g(n,new M(r==="behind"?r:"ended","the node has ended the subscription"));let{signer:s,needsLogin:a}=n.login;if(!s||a||o?.error?.data?.kind!=="login_required")return this.#u(n,()=>this.#i(n,o));n.login={signer:s,needsLogin:!0},this.#l(n)}#i(t,r){if(t.object===void 0)return t.event(r);t.check?.(r),this.#o.set(t,{event:r,ordinal:ze(r,"ordinal")}),this.#s.delete(t)}#c(){if(this.#a||this.#o.size===0)return;let t=new Set([...this.#s].map(({object:o})=>o)),r=new Map;for(let[o,{event:n,ordinal:s}]of this.#o)t.has(o.object)||(s>(r.get(o.object)??-1n)&&r.set(o.object,s),this.#o.delete(o),o.hasDelivered=!0,this.#u(o,()=>o.event(n)));for(let o of this.#r){let n=r.get(o.object);n!==void 0&&!this.#s.has(o)&&ho(o.confirmed,n)}}#u(t,r){try{r()}catch(o){this.#g(t,o instanceof M&&o.retryable?o:qe("an event is malformed"))}}#l(t){if(this.#m(t),!this.#e.isOpen)return;let{start:r}=t,o=a=>t.start===r&&this.#d(t,a),n=({subscription:a})=>{if(typeof a!="string"||this.#n.has(a))return o(qe("it names no new subscription"));if(t.start!==r)return this.#x(a);Object.assign(t,{id:a,reportAt:void 0,refusals:0}),this.#n.set(a,t)},s=t.request();t.object=s?.topic==="answer"?String(s.address).toLowerCase():void 0,this.#t.request("smt_subscribe",s,t.login,n,o)}#d(t,r){if(!(r.retryable||r.is("connection_full")&&t.refusals++<tE))return this.#p(t,r);this.#g(t,r),r.is(...ds)&&Date.now()>(t.reportAt??=Date.now()+Sa)&&(t.reportAt=void 0,ho(t.failed,r))}#g(t,r){this.#m(t);let o=Tp(this.#e,r,eE);this.#r.has(t)&&(t.timer=setTimeout(()=>this.#l(t),o))}#p(t,r){this.#r.delete(t)&&(this.#m(t),this.#s.delete(t)&&queueMicrotask(()=>this.#c()),r&&ho(t.failed,r))}#m(t){t.start++,this.#o.delete(t),t.hasDelivered&&this.#r.has(t)&&this.#s.add(t),clearTimeout(t.timer),this.#n.delete(t.id)&&this.#x(t.id),t.id=t.answer=void 0}#x(t){let r=()=>{};this.#e.isOpen&&this.#e.request("smt_unsubscribe",{subscription:t},r,r)}};var rE=0,vn=class{number=rE++;#e;#t;#r;#n;#o;#s=new pu(this);#a;#f=[];#i;constructor(t,r={}){Fr(this);let o=[...new Set([t].flat().map(oE))];if(o.length===0)throw new M("invalid_value","a connection needs at least one endpoint");if(typeof r!="object")throw new M("invalid_value","the second argument has the options, such as { genesis }");let n=r.WebSocket??globalThis.WebSocket;this.#e={...r},this.#i=r.network instanceof rl?r.network:void 0;let s=this.#i?.hash??r.genesis;this.#t=s===void 0?void 0:le(ca(s,"a genesis hash")),this.#r=new ru(o,n,this.#t,{opened:()=>{this.#o.opened(),ho(r.status,!0)},lost:()=>{this.#o.lost(),ho(r.status,!1)},hasSubscriptions:()=>!this.#o.isEmpty,notified:a=>this.#o.notified(a),patched:a=>this.#o.patched(a),unusable:a=>this.#o.endAll(a)}),this.#n=new xu(this,this.#r),this.#o=new wu(this.#r,this.#n),this.#a=new fu(this,this.#r,this.#s)}get endpoints(){return this.#r.endpoints}async call(t,r={},o={}){let n=new ve(o,1/0);n.check();let s=()=>{};return n.race(new Promise((a,i)=>s=this.#n.request(t,r,o,a,i))).finally(s)}insist(t,r={},o={}){return this.repeat(()=>this.call(t,r,{signer:o.signer}),o)}async repeat(t,r){return tw(this.#r,t,new ve(r))}until(t,r){return this.#r.until(t,r)}leave(t){this.#r.leave(t)}info(t){return this.insist("smt_nodeInfo",{},t)}async network(t){if(this.#r.isClosed)throw Hr();if(this.#i)return this.#i;let r=0,o=s=>{throw s instanceof M&&s.is("wrong_network","no_genesis")&&++r<this.endpoints?qe(s.message):s},n=await this.repeat(()=>this.#c().catch(o),t);if(this.#t===void 0&&!n.isDevelopment){let s="pass its genesis hash, from a source that you trust: new Connection(endpoints, { genesis })";throw new M("no_genesis",`this is no development network, so ${s}`)}return this.#i??=n,this.#r.genesis=this.#i.hash,this.#i}#c=va(async()=>{let t=a=>this.call("smt_getGenesis",a).catch(Tt),{genesisFile:r}=this.#e,o=await t({}),n=this.#f[this.#r.generation%this.endpoints]??=new Ea,s=r?{...o,file:r}:await n.finish(o,t);if(s.file!==void 0)return Ba(s,this.#t);throw new M("no_genesis","the endpoint does not send the genesis file; pass it as the option `genesisFile`")});async newId(t,r){return this.#s.newId(t,new ve(r))}async verifyReceipt(t,r){return(await this.network(r)).verifyReceipt(t)}history(t,r){return Nw(this,t,r)}changes(t,r){return Hw(this,t,r)}async newestCursor(t,r){return qw(this,t,r)}incoming(t,r){return gu(this,t,r)}subscribe(t,r,o,n={}){return this.follow({request:t,event:r,failed:o,login:n})}follow(t){return t.login.signer&&Qt(t.login.signer),this.#o.add(t)}publish(t,r,o){return Kw(this,t,r,o)}create(t,r,o){return this.createWith(t,r,pe.tuple(),[],o)}createWith(t,r,o,n,s){return Xw(this,t,r,a=>o.write(n,a),s)}handOver(t,r,o,n){return Yw(this,t,r,o,n)}async gas(t,r){return ue(t),this.repeat(async()=>mu(await this.call("smt_getResources",{address:t})),r)}giveGas(t,r,o,n){return Zw(this,t,r,o,n)}link(){return this.#r}calls(){return this.#a}close(){this.#r.close(),this.#o.endAll(Hr())}};function oE(e){try{let t=new URL(e);if(t.hash="",/^(ws|http)s?:$/.test(t.protocol))return t.href.replace(/^http/,"ws")}catch{}throw new M("invalid_value","an endpoint is a URL that begins with ws://, wss://, http:// or https://")}var nE=["signed","payment","message","reply","call","schedule"];function Jw(e){let[t,r]=[dt(e,"origin"),cs(e,"log")];if(!nE.includes(t)||r.some(o=>typeof o!="string"))throw qe("an operation is malformed");return{id:dt(e,"id"),ordinal:ze(e,"ordinal"),origin:t,caller:dt(e,"caller"),seq:ze(e,"seq"),method:Gi(e,"method"),arguments:qr(e,"arguments"),time:Number(ze(e,"time_us"))/1e3,amount:e.amount===void 0?0n:ze(e,"amount"),...bu(e),events:cs(e,"events").map(sE),log:r,sent:cs(e,"sent").map(aE),...e.gas!==void 0&&{gas:ze(e,"gas")},...e.payer==="caller"&&{payer:"caller"}}}function bu(e){if(e.error===void 0)return{answer:qr(e,"answer")};let t=M.from(e.error);if(t.is("bad_reply"))throw t;return{error:t}}function sE(e){let t={object:dt(e,"object"),name:dt(e,"name"),bytes:qr(e,"value")};try{return{...t,value:Uo(t.bytes)}}catch{return{...t,value:void 0}}}function aE(e){return{id:dt(e,"id"),from:dt(e,"from"),to:dt(e,"to"),amount:ze(e,"amount"),...e.method!==void 0&&{method:Gi(e,"method")},reply:e.reply===!0}}var iE=1024;function _u(e,{newestOnly:t=!1}={}){let r=(o={})=>lE(e(),t,o);return{watch(o,n){let[s,a]=[!1,!1],i=f=>a&&f.is("closed")||console.error(f),l=e()(f=>{a=!0,s||ho(o,f)},f=>s||ho(n??i,f));return()=>{s=!0,l()}},values:r,[Symbol.asyncIterator]:()=>r()}}async function*lE(e,t,r){let o=[],n,s=()=>{},a=i=>{t&&(o.length=0),o.push(i)>=iE&&(n?.(),n=void 0),s()};try{for(;;){let i=new ve(r,1/0);o.length===0?(n??=e(f=>a({value:f}),f=>f.retryable||a(f)),await i.race(new Promise(f=>s=f))):i.signal?.aborted&&i.check();let l=o.shift();if(l instanceof M)throw l;yield l.value}}finally{n?.()}}var fE=400;async function Qw(e,t,r,o){let[n,s]=[new ve(o),{...t,signed:!0}],a=c=>{let d=`the call has run, but not all its messages have an outcome: ${c}`;return new M("messages_pending",d,!1,s)},i=async()=>{let c=await e.call("smt_getTrace",t,r).catch(p=>{if(p.is("unknown_operation"))return{progress:"pending"};throw p}),d=c.refusal&&["kind","text"].map(p=>dt(c.refusal,p));return{progress:dt(c,"progress"),refusal:d}},l=async()=>{for(;;){let c=await e.repeat(i,n);if(c.progress!=="pending")return c;await n.sleep(fE)}},{progress:f,refusal:u}=await l().catch(c=>{throw a(c.message)});if(u){let[c,d]=u,p=`the call has run, but a message was refused with ${c}: ${d}`;throw new M("message_refused",p,!1,{...s,refusal:c}).copy({final:!0})}if(f!=="complete")throw a("they are too many")}var uE=8e3,Kp=e=>le(Ae("smt 2026-12-22 object payment",Re(e)));function ku(e,t,r,o){let n={id:r.id,object:r.payee,timeout_ms:uE},s=async()=>{let{receipt:a}=await e.call("smt_getOutcome",n,o);return cE(t,r,a,{refuseClosed:!0})};return e.repeat(()=>s().catch(Tt),o)}function cE(e,{id:t,payer:r,payee:o},n,s){let a=Sn(He(n),e,ue(o),s),i=a.id===Kp(t)&&a.payer===o&&a.payee===r;return X(i&&(a.answer||a.refusal),"the outcome is of another payment"),a}function Su(e,{answer:t,refusal:r,receipt:o}){if(!r)return{...e,stage:"credited",answer:t,replyReceipt:o};let[{kind:n,text:s},{id:a}]=[r,e];return new M(n,s||n,!1,{id:a},void 0,!0).copy({final:!0})}var nl=1e3,dE=400,pE=16,mE=3,hE=["seq_used","seq_conflict","void","id_used"],vu=class{constructor(t,r,o){this.network=r;this.#e=t,this.#t=o,this.#r=Qt(o),this.address=at(_n(this.#r),r.address_prefix)}network;address;#e;#t;#r;#n=0n;balance(t){let r=async()=>{let o=await this.#e.call("smt_getAccount",{address:this.address},t).catch(n=>{if(!sr(n,"unknown_account"))throw n;return{balance:"0",next_seq:"0"}});return this.#a(o).balance};return this.#e.repeat(()=>r().catch(Tt),t)}async checkFunds(t,r){let o=[];for(let n of t){let s=r();o.push(await this.#e.repeat(()=>this.#s(n,s),s))}this.#f({...o[0],unused:o.flatMap(({unused:n})=>n)}),this.#o(t.flat())}async settle(t,r){let o=t.some(({terms:i})=>i.memo.length>Xi),[n,s]=[o?dE:nl,0],a=async()=>{let i=jo(t).length,l=await this.#s(t,r);this.#f(l);let f=jo(l.unused).slice(0,n);if(f.length===0){if(jo(t).length<i)return;throw _a("pending","the endpoint says that the id is used, but has no receipt yet")}let u=await this.#i(f,l.nextSeq,r),c=await this.#c(f,r).catch(p=>(sr(p,"rate_limited")||(n=Math.max(f.length>>1,pE)),[p]));this.#u(f,c),f.filter((p,g)=>sr(c[g],"too_old")).forEach(eb);for(let[p,g]of f.entries())sr(c[p],"ended")&&(g.outcome=new M("ended",c[p].message));if(jo(f).length===0)return;if(u&&++s%mE===0)throw qe("it has caused too many signatures in vain");let d=c.find(p=>p instanceof Error);if(sr(d,...hE))throw _a(d.kind,d.message);Tt(d??_a("pending","the endpoint has sent no receipt"))};for(;jo(t).length>0;)await this.#e.repeat(a,r);this.#o(t)}#o(t){let r=t.map(({outcome:o})=>o).find(o=>o instanceof M);r&&this.#e.leave(r)}async#s(t,r){let o=jo(t),n={address:this.address,ids:o.map(({id:l})=>l)},s=await this.#e.call("smt_getRequests",n,r).catch(Tt),a=cs(s,"requests");if(a.length!==o.length)throw qe("it has not one state for each id");this.#u(o,a);let i=[];for(let[l,f]of o.entries()){if(f.outcome)continue;let{state:u}=a[l];u==="too_old"&&eb(f),!f.outcome&&(u==="unused"||u==="too_old")&&i.push(f)}return{...this.#a(s,i.length>0),unused:i}}#a(t,r=!0){let o={balance:ze(t,"balance"),nextSeq:ze(t,"next_seq")};if(!r||o.nextSeq>=this.#n)return o;throw new M("behind","the endpoint has not applied the account's last payment",!0)}#f({balance:t,unused:r}){let o=r.reduce((i,{terms:l})=>i+l.amount,0n),n=BigInt(r.length)*this.network.fee;if(t>=o+n)return;let s=r.length===1?`the payment needs ${o} and a fee of`:`the ${r.length} payments need ${o} and fees of`,a=`the account has ${t}, ${s} ${n}; repeat with the same id when it has enough, or cancel the id`;for(let i of r)i.outcome=new M("insufficient_funds",a)}async#i(t,r,o){let n=!1;for(let[s,a]of t.entries()){let{id:i,terms:l,attempt:f}=a,u=r+BigInt(s);if(f?.seq===u)continue;o.check();let c=sw(this.network.network,this.#r,u,l,i),d=await da(this.#t,Ep,c).catch(p=>Promise.reject(es(p)));a.attempt={seq:u,bytes:d},a.isSigned=n=!0}return n}async#c(t,r){let o=t.map(({attempt:a})=>le(a.bytes)),n=(a,i)=>nu(()=>this.#e.call(a,{...i,wait:"final"},r),r);return o.length===1?[await n("smt_submitTransaction",{payment:o[0]})]:cs(await n("smt_submitTransactions",{payments:o}),"outcomes").map(a=>a?.error?M.from(a.error):a?.result)}#u(t,r){let o;for(let[n,s]of t.entries())try{r[n]?.receipt!==void 0&&this.#l(s,r[n].receipt)}catch(a){o=a}if(o)throw qe(`a receipt proves nothing: ${o.message}`)}#l(t,r){let o=Oa(He(r),this.network,t.attempt?.bytes);X(o.payer===this.address&&o.requestId===t.id,"it is of another request"),t.outcome=o,o.seq>=this.#n&&(this.#n=o.seq+1n)}},jo=e=>e.filter(({outcome:t})=>!t);function eb(e){Yi(e.terms)!=="revoked"&&(e.outcome=new M("too_old","the endpoint has forgotten the time of this id, so the id may have paid. Revoke it, and use a new one only if the archive's export shows no other payment with it between your order and the revocation, across restarts of the network too. If the id is fresh, this device's clock is behind: make ids with `connection.newId`"))}var tb=64,ib={final:[],snapshotted:["snapshotted","credited","proven"],credited:["credited","proven"]},rb=new WeakMap,An=class{#e;#t;#r;#n;constructor(t,r){Fr(this),this.#e=t,this.#t=r,this.#r=_n(Qt(r))}async address(t){return(await this.#s(t)).address}async balance(t){let r=new ve(t);return(await this.#s(r)).balance(r)}async fee(t){return(await this.#s(t)).network.fee}async payable(t){let r=new ve(t),[o,n]=[await this.balance(r),await this.fee(r)];return o>n?o-n:0n}async pay(t,r,o={}){sb(o,"the third argument of `pay` has options, such as `{ memo }`"),o.wait!==void 0&&ab(o.wait);let n=new ve(o),s,a;try{o.id!==void 0&&(s=No(o.id));let{network:l,address:f}=await this.#s(n),u=this.#a({payee:t,amount:r,memo:o.memo},l.address_prefix);s??=await this.#e.newId(f,n),a={id:s,terms:u,isSigned:!1}}catch(l){throw yn(es(l),{id:s,isSigned:!1})}let[i]=await this.#i([a],o.wait,()=>n);if(i.error)throw i.error;return i.payment}async payMany(t,r={}){sb(r,"the second argument of `payMany` has options, such as `{ timeout }`");let{network:o}=await this.#s(r),n=this.#f(t,o.address_prefix);return this.#i(n,void 0,()=>new ve(r))}cancel(t,r){return this.#l(t,"cancelled",r)}revoke(t,r){return this.#l(t,"revoked",r)}async reach(t,r,o){if(ab(r),r==="final")return t;let n=new ve(o);if(er(ue(t.payee))){let a=Su(t,await ku(this.#e,await this.#e.network(n),t,n));if(a instanceof M)throw a;return a}let s=async()=>{let{id:a,stage:i}=await this.#e.call("smt_submitTransaction",{payment:t.bytes,wait:r},n);if(a!==t.id||!ib[r].includes(i))throw qe(`it does not say that the payment is ${r}`)};return await this.#e.repeat(()=>s().catch(Tt),n),{...t,stage:r}}async receipt(t,r){if(!us(t)||t.length!==64)throw new M("invalid_value","the id of a payment has 64 hex digits");let o=new ve(r),{network:n}=await this.#s(o),s=async()=>{let a=n.verifyReceipt((await this.#e.call("smt_getReceipt",{id:t},o)).receipt);if(a.id!==t.toLowerCase())throw qe("the receipt is of another payment");return a.receipt};return this.#e.repeat(()=>s().catch(a=>sr(a,"bad_receipt")?Tt(a):Promise.reject(a)),o)}async*history(t){yield*this.#e.history(await this.address(t),t)}incoming(t){return gu(this.#e,()=>this.address(new ve(t,1/0)),t)}async faucet(t,r){t!==void 0&&pe.u64.write(t,"");let o=new ve(r);await this.#e.call("smt_faucet",{address:await this.address(o),amount:t?.toString()},o)}buyGas(t,r,o){return this.#o(t,r," gas",o)}buyStorage(t,r,o){return this.#o(t,r,"",o)}async#o(t,r,o,n={}){let s=new ve(n),{address_prefix:a}=await this.#e.network(s),i=ue(t,a),l=n.near===void 0?void 0:ue(n.near,a),f=await Gp(this.#e,s,er(i)?i:l),u=at(i,a).slice(a.length+1)+o,{timeout:c,signal:d}=s;return this.pay(f,r,{memo:u,id:n.id,timeout:c,signal:d})}async#s(t){let r=await this.#e.network(t);return this.#n??=new vu(this.#e,r,this.#t)}#a({payee:t,amount:r,memo:o=""},n){try{let s=ue(t,n);if(be(s,this.#r))throw new M("invalid_terms","payer and payee are one account");if(pe.u64.write(r,n),r===0n)throw new M("invalid_terms","the amount is 0");if(typeof o!="string"&&!Jt(o))throw new M("invalid_value","a memo is a text or a Uint8Array");let a=typeof o=="string"?We(o):Uint8Array.from(o),i=ow(s,a);if(a.length<=i)return{payee:s,amount:r,memo:a};throw new M("invalid_terms",`a memo has at most ${i} bytes, not ${a.length}`)}catch(s){throw s.copy({final:!0})}}#f(t,r){if(!Array.isArray(t))throw new M("invalid_value","`payMany` takes an array of payouts");let o=new Set;return Array.from(t,(n,s)=>{try{let a=No(n?.id);if(o.has(a))throw new M("invalid_value","an earlier payout has the same id");return o.add(a),{id:a,terms:this.#a(n,r),isSigned:!1}}catch(a){let{kind:i,message:l,final:f}=a,u={index:String(s)};throw new M(i,`payout ${s}: ${l}`,!1,u).copy({final:f})}})}async#i(t,r,o){let n=await this.#s(),s=Array.from({length:Math.ceil(t.length/nl)},(l,f)=>t.slice(f*nl,(f+1)*nl)),a=[],i=l=>ob(t,l);s.length>1&&await n.checkFunds(s,o).catch(i);for(let l of s){let f=o();jo(l).length>0&&await this.#c(n,f,()=>n.settle(l,f)).catch(i);let u=c=>this.#u(c,r,f).then(d=>({payment:d}),d=>({error:yn(d,c)}));for(let c=0;c<l.length;c+=tb)a.push(...await Promise.all(l.slice(c,c+tb).map(u)))}return a}async#c({address:t},r,o){let n=rb.get(this.#e)??new Map;rb.set(this.#e,n);let s=n.get(t)??Promise.resolve(),a=this.#e.until(s,r).then(o),i=Promise.allSettled([s,a]).then(()=>{n.get(t)===i&&n.delete(t)});return n.set(t,i),a}async#u(t,r,o){let n=nb(t);Ta(n,t.terms);let s=er(t.terms.payee),a=r??(s?"credited":"final");return this.reach(n,a,o).catch(i=>{let l={id:n.id};if(i.final)throw i;if(s)throw Bo("repeat with the same id to get the object's reply",i,l);let f=`the payment is final, but waiting until it is ${a} has failed`;throw new M("paid",`${f}: ${i.message}`,!1,l,"final")})}async#l(t,r,o){let n=new ve(o),s=nw(this.#r,r),a={id:No(t),terms:s,isSigned:!1};if(await this.#s(n).then(l=>l.settle([a],n)).catch(l=>ob([a],l)),a.outcome instanceof M)throw yn(a.outcome,a);let i=nb(a);return{...i,state:Yi(i)}}};function ob(e,t){let r=es(t),o="the payment may still happen, so repeat with the same id, or cancel the id";for(let n of jo(e))n.outcome=n.isSigned||r.is("timeout")?Bo(o,r):r}function nb({id:e,outcome:t,isSigned:r}){if(t instanceof M)throw t;let o=le(Fw(Re(t.receipt)).bytes);return{...t,requestId:e,stage:"final",bytes:o,replayed:!r}}function sb(e,t){if(typeof e!="object"||e===null||Jt(e))throw new M("invalid_value",t)}function ab(e){if(!Object.hasOwn(ib,e))throw new M("invalid_value",'the stage to wait for is "final", "snapshotted" or "credited"')}var gE=/^[0-9a-f-]{32,36}( repeated)?$/i,Xp=new Map,Ra=class{#e;constructor(t,r){this.#e=`smt open id ${le(Bp(r,We(t)))}`}get id(){return this.#t()?.split(" ")[0]}begin(t){let r=this.id;return this.#r(r?`${r} repeated`:t),r??t}close(t){this.id===t&&this.#r(void 0)}abandon(t){this.#t()===t&&this.#r(void 0)}#t(){return un(this.#e,gE)??Xp.get(this.#e)}#r(t){Xp.delete(this.#e);try{t?localStorage.setItem(this.#e,t):localStorage.removeItem(this.#e)}catch{Xp.set(this.#e,t)}}};var xE=250,Au=class{#e;#t;#r;constructor(t,r){if(Fr(this),!/^https?:\/\//.test(r)||!URL.canParse(r))throw new M("invalid_value","a wallet's URL begins with https://");this.#e=t,this.#t=new URL("#site",r)}connect(t){return this.#o(t,async(r,o)=>{let{publicKey:n}=await o({connect:r.hash});return pa(He(n,32),r.address_prefix)})}addAsset(t,r){return this.#o(r,async({hash:o},n)=>{await n({request:jr({network:o,asset:t})})})}async pay(t,r,o={}){if(typeof r!="bigint"||r<=0n)throw new M("invalid_value","the amount is a bigint above 0");let{memo:n,asset:s,id:a}=o;return this.propose({payee:t,amount:r,memo:n,asset:s,id:a},o)}propose(t,r){return this.#n(t,r,async(o,n,{receipt:s})=>{let a=o.verifyReceipt(s);if(X(a.requestId===Ho(n),"the receipt is of another request"),Ta(a,kn(n)),!er(ue(a.payee)))return a;let i=await ku(this.#e,o,a,new ve),l=Su(a,i);if(l instanceof M)throw l;return l})}call(t,r={}){let{object:o,method:n,payer:s,id:a}=t,i={payee:o,method:n,arguments:t.arguments,ownGas:s==="caller",id:a};return this.#n(i,r,async(l,f,u)=>{let c=He(u.publicKey,32),d=pw(l,{...t,id:Ho(f)},c,u);return this.#e.calls().recordOrdinal(o,d.ordinal),d})}#n(t,r,o){return this.#o(r,async(n,s)=>{let a={...t,network:n.hash};jr(a);let i=new Ra(this.#t.origin,kn(a)),l=a.id??=i.begin(await this.#e.newId(a.payee));try{let f=await s({request:jr(a)}),u=await o(n,a,f).catch(yE);return i.close(l),u}catch(f){let u=f;throw(u.final||u.is("abandoned"))&&i.close(l),u.details.signed===!1&&i.abandon(l),yn(u,{id:l,isSigned:u.details.signed!==!1})}})}async#o(t,r){let o=new ve(t,1/0);if(this.#r?.closed===!1)throw this.#r.focus(),new M("wallet_busy","the wallet's window is still open for another request");let n=globalThis.open?.(this.#t,"_blank","popup,width=420,height=760");if(!n)throw new M("window_blocked","the wallet's window opens only right after a click");let s=new Yp(this.#r=n,this.#t.origin);try{let a=await this.#e.network(t);return await r(a,i=>s.send(i,o))}finally{s.end(),this.#r===n&&(this.#r=void 0)}}};function yE(e){if(e instanceof M&&e.final)throw e;let t=e instanceof M?e:new M("bad_reply",String(e));throw Bo("the wallet's reply is not verified, so repeat the request",t)}var Yp=class{#e;#t;#r=new AbortController;#n=!1;#o=!1;#s;constructor(t,r){[this.#e,this.#t]=[t,r];let o=({source:n,origin:s,data:a})=>{n!==t||s!==this.#t||(a==="ready"?this.#n=!0:this.#s??=Object(a))};addEventListener("message",o,{signal:this.#r.signal})}async send(t,r){await this.#a(()=>this.#n,r).catch(s=>{throw(s.is("closed")?new M("declined",s.message):s).copy({details:{signed:!1}})}),this.#e.postMessage(t,this.#t),this.#o=!0,await this.#a(()=>this.#s,r).catch(s=>{throw Bo("the user may have approved the request, so repeat it",s)});let{error:o}=this.#s;if(!o)return this.#s;let n={signed:o.signed!==!1};throw new M(String(o.kind),String(o.message),!1,n)}end(){this.#r.abort(),this.#o||this.#e.close()}async#a(t,r){for(let o=!1;!t();await r.sleep(xE)){if(o)throw new M("closed","the wallet's window was closed");o=this.#e.closed}}};var wE=2,ub=Symbol(),lb=new WeakMap,$o=class e{#e;#t;#r;#n;constructor(t,r,o,{ownGas:n}={}){Fr(this),ue(r),this.#e=t,this.#t=r.toLowerCase();let[s,a]=o instanceof Au?[o]:[void 0,o];this.#n=s,this.#r={signer:a};let i=n?"caller":void 0,l=()=>`${t.number} ${this.#t} ${a?le(Qt(a)):""}${i??""}`;Object.defineProperty(this,ub,{value:()=>({connection:t,address:this.#t,signer:a,payer:i,key:l})})}get objectAddress(){return this.#t}change(t,r,o,n,s){let i=(async()=>{let l=s?.ownGas?"caller":Tu(this).payer,f={...this.#l(t,r,o),payer:l,id:s?.id},u=wn(s),{answer:c,ordinal:d}=await(this.#n?.call(f,s)??this.#e.calls().make(fb(Tu(this)),f,s));return lb.set(i,{object:this.#t,ordinal:d}),s?.waitForMessages&&await this.#s({ordinal:`${d}`},u),this.#d(n,c)})();return i}changePaying(t,r,o,n,s={}){let{pay:a=0n,id:i,timeout:l,signal:f}=s;return a===0n?this.change(t,r,o,n,s):(async()=>{if(typeof a!="bigint")throw new M("invalid_value","`pay` is a bigint");let c=this.#l(t,r,o).arguments;if(c.length>bn)throw new M("invalid_value",`the arguments have ${c.length} bytes; a call with money has at most ${bn}`);let[d,p,g]=[this.#t,su(t,c),wn(s)],b=()=>new An(this.#e,fb(Tu(this))),y=await(this.#n?this.#n.propose({payee:d,amount:a,method:t,arguments:c,id:i},s):b().pay(d,a,{memo:p,id:i,timeout:l,signal:f}));return s.waitForMessages&&await this.#s({id:y.id},g),this.#d(n,y.answer,{id:y.id})})()}async simulate(t,...r){let o=()=>{throw new M("invalid_value","`simulate` takes the name of a mutator of the generated client")},{simulateChange:n}=this,s=new Proxy({},{get:(i,l)=>l==="change"||l==="changePaying"?n:o()}),a=t in e.prototype?void 0:Object.getPrototypeOf(this)[t];return typeof a=="function"?a.apply(s,r):o()}async simulateChange(t,r,o,n,s={}){if(s.pay)throw new M("invalid_value","a call with money cannot be simulated");let a={object:this.#t,method:t,arguments:le(this.#l(t,r,o).arguments)},i=await this.#e.repeat(async()=>{let l=await this.#e.call("smt_simulate",a,{...this.#r,needsLogin:!0});return{...bu(l),...Aw(l)}},s);return"error"in i?i:{...i,answer:this.#d(n,i.answer)}}ask(t,r,o,n,s){let a=()=>({method:t,arguments:le(this.#l(t,r,o).arguments)}),i=async(f=!1,u=s)=>this.#d(n,await this.#a(a(),f,u)),{key:l}=Tu(this);return{..._u(()=>this.#i(a(),n),{newestOnly:!0}),then:(f,u)=>i().then(f,u),catch:f=>i().catch(f),finally:f=>i().finally(f),confirmed:f=>i(!0,f),get key(){try{return`${l()} ${t} ${a().arguments}`}catch(f){return String(f)}},versions:(f,u,c)=>{try{return this.#i(a(),n)(f,u,c)}catch(d){let p=setTimeout(()=>u(d));return()=>clearTimeout(p)}},boundsOf:f=>this.#o(f,()=>i(!0)),[Symbol.toStringTag]:"Answer"}}async proofOf(t,r){let o={object:this.#t,key:le(typeof t=="string"?We(t):t)};return this.#e.repeat(async()=>{let n=await this.#e.call("smt_getObjectProof",o,this.#r);for(let s of["epoch","header","proof"])dt(n,s);return n},r)}operations(t){return _u(()=>this.#c(t))}events(t,r,o){return _u(()=>{let n=this.#c(o);return(s,a)=>n(({events:l,ordinal:f,caller:u})=>{for(let{bytes:c}of l.filter(d=>d.name===t&&d.object===this.#t))this.#g(r,c,f,d=>s({value:d,ordinal:f,caller:u}),a)},a)})}async#o(t,r){await t;let o=lb.get(t);return o?.object!==this.#t?(await r(),{last:this.#e.calls().newest(this.#t)}):(this.#e.calls().recordOrdinal(o.object,o.ordinal),{first:o.ordinal,last:o.ordinal})}#s(t,r){return Qw(this.#e,{...t,object:this.#t},this.#r,r)}#a(t,r,o){let n=0;return this.#e.repeat(()=>{let s=n===wE;return s&&(n=0),this.#f(t,r||s).catch(a=>{throw sr(a,...ds)&&n++,a})},o)}async#f(t,r){let[o,n]=[this.#e.calls(),this.#t],s=r?o.beginConfirmedRead(n):f=>o.recordOrdinal(n,f),a=r?{read:"confirmed"}:{after:String(o.newest(n))},i=await this.#e.call("smt_readObject",{...t,object:n,...a},this.#r).catch(f=>{throw s(f),f}),l=qr(i,"answer");return s(ze(i,"ordinal")),l}#i(t,r){let[o,n]=[this.#e.calls(),this.#t];return(s,a,i)=>{let l,f=0n,u=va(()=>this.#f(t,!0).catch(()=>{})),c=()=>(f=o.newest(n),{topic:"answer",address:n,...t,patches:!0}),d=b=>{let[y,k]=[ze(b,"ordinal"),bu(b)];if(y<f)throw u(),new M("behind","this replica is behind what the connection has seen",!0);return{ordinal:y,outcome:k}},p=b=>{let{ordinal:y,outcome:k}=d(b);o.recordOrdinal(n,y);let w="error"in k?`${k.error.kind}: ${k.error.message}`:k.answer;(typeof w=="object"&&typeof l=="object"?be(w,l):w===l)||(l=w,"error"in k?a(k.error):this.#g(r,k.answer,y,v=>s(v,y),a))},g=b=>{l=void 0,a(b)};return this.#e.follow({request:c,event:p,failed:g,login:this.#r,check:d,confirmed:i})}}#c(t){t!==void 0&&pe.u64.write(t,"");let r=t;return(o,n)=>{let s=u=>{let c=Jw(u);c.ordinal<r||(r=c.ordinal+1n,this.#e.calls().recordOrdinal(this.#t,c.ordinal),o(c))},a=()=>({topic:"object",address:this.#t,from:String(r)}),i=()=>this.#e.subscribe(a,s,n,this.#r);if(r!==void 0)return i();let l=new AbortController,f=u=>{r=u,l.signal.aborted||(l.signal.onabort=i())};return this.#u({signal:l.signal,timeout:1/0}).then(f,u=>l.signal.aborted||n(u)),()=>l.abort()}}#u(t){let r={object:this.#t,from:String(2n**64n-1n),limit:1};return this.#e.repeat(async()=>ze(await this.#e.call("smt_getOperations",r,this.#r),"next"),t)}#l(t,r,o){return pe.u32.write(t,""),uu(this.#t,t,r.write(o,fn(this.#t)))}#d(t,r,o={}){try{return t.read(Uo(r),fn(this.#t))}catch(n){let s=`the value is of another type; is this client that of the program? ${n.message}`;throw new M("unexpected_answer",s,!1,o)}}#g(t,r,o,n,s){let a;try{a=this.#d(t,r,{ordinal:String(o)})}catch(i){return s(i)}n(a)}},Tu=e=>Reflect.get(e,ub)();function fb({signer:e}){if(!e)throw new M("no_key","changing an object needs a key or another signer");return e}var Sr=e=>String(e).replace(/\B(?=(\d{3}){1,26}$)/g,"\xA0");var cb=e=>e<10?String(Number(e.toFixed(1))):Sr(Math.round(e));function Eu(e){let t=[[1e12,"TB"],[1e9,"GB"],[1e6,"MB"],[1e3,"kB"]],[r,o]=t.find(([n])=>Number(e)>=n)??[1,"B"];return`${cb(Number(e)/r)}\xA0${o}`}var Cu=e=>Ke(new TextDecoder().decode(Re(e)));function Wr(e){try{return ue(e).every((t,r,o)=>t+o[r^16]===255)}catch{return!1}}var Pu=e=>/^(?:0x)?([0-9a-f]{64})$/.exec(e.trim().toLowerCase())?.[1];var Tn=({of:e})=>Xr(()=>h("svg",{class:"icon",viewBox:"0 0 24 24","aria-hidden":"true",children:e.map(([t,r])=>Ph(t,r))}),[e]);async function bE(e){if(navigator.clipboard)return navigator.clipboard.writeText(e);let t=o=>{o.clipboardData?.setData("text/plain",e),o.preventDefault()};document.addEventListener("copy",t);let r=document.execCommand("copy");if(document.removeEventListener("copy",t),!r)throw new Error("the browser refuses to copy")}function sl({text:e,what:t=""}){let[r,o]=Le();bt(()=>{let a=r&&setTimeout(()=>o(void 0),1500);return()=>clearTimeout(a)},[r]);let n=()=>bE(e).then(()=>o({icon:wd,label:"Copied"}),()=>o({icon:vd,label:"The browser refuses to copy"})),s=r?.label??`Copy ${t}`.trim();return h("button",{type:"button",class:"copy",title:s,"aria-label":s,onClick:n,children:h(Tn,{of:r?.icon??bd})})}var xs=({label:e,hint:t,error:r,children:o})=>h("label",{class:"field",children:[h("span",{children:[e," ",t&&h("small",{children:t})]}),o,r&&h("small",{class:"trouble",role:"alert",children:r})]});function al(){let[e,t]=Le({busy:!1});return{...e,run:async o=>{t({busy:!0});try{await o(),t({busy:!1})}catch(n){t({busy:!1,error:Ke(n instanceof Error?n.message:String(n))})}}}}function Vt({title:e,kind:t,subtitle:r,actions:o,children:n}){let s=Co(null);return bt(()=>{let a=`${s.current?.textContent} \xB7 smt-node`;document.title!==a&&(document.title=a)},[e]),h("main",{children:[h("div",{class:"page-head",children:[h("div",{children:[t&&h("div",{class:"kind",children:t}),h("h1",{ref:s,children:e}),r&&h("div",{class:"subtitle",children:r})]}),o&&h("div",{class:"row",children:o})]}),n]})}var lt=({title:e,note:t,actions:r,flush:o,id:n,children:s})=>h("section",{class:"card",id:n,children:[e&&h("div",{class:"card-head",children:[h("h2",{children:e}),r&&h("div",{class:"row",children:r}),t&&h("p",{children:t})]}),h("div",{class:o?"card-body flush":"card-body",children:s})]});var En=({of:e})=>h("dl",{class:"facts",children:e.filter(([,t])=>t!==void 0&&t!==!1).map(([t,r])=>h("div",{children:[h("dt",{children:t}),h("dd",{children:r})]},t))});var db=2n**64n-1n;function Cn(e,t){if(!t)return Sr(e);let r=String(e).padStart(t.decimals+1,"0"),o=r.length-t.decimals,n=r.slice(o).replace(/0+$/,"");return`${Sr(r.slice(0,o))}${n&&`.${n}`}\xA0${t.name}`}function Ma(e,t){let r=t?.decimals??0,[,o,n=""]=/^(\d{1,20})(?:\.(\d+))?$/.exec(e.trim())??[],s=o&&n.length<=r?BigInt(o+n.padEnd(r,"0")):0n;if(s>db)throw new RangeError(`the amount can be at most ${Cn(db,t)}`);if(s>0n)return s;throw new RangeError(r===0?"the amount must be a whole number above 0":`the amount must be a number above 0, such as 2.5, with at most ${r} digits after the point`)}function il({back:e,next:t,names:r=["Newer","Older"],children:o}){return!e&&!t&&!o?null:h("div",{class:"pager",children:[h("span",{class:"quiet",children:o}),(e||t)&&[e,t].map((n,s)=>h("button",{type:"button",class:"small",disabled:!n,onClick:n,children:r[s]}))]})}function ll(e){let[t,r]=Le({query:e,cursors:[]}),o=t.query===e?t.cursors:[];return t.query!==e&&r({query:e,cursors:o}),{cursor:o.at(-1),page:o.length,back:o.length>0?()=>r({query:e,cursors:o.slice(0,-1)}):void 0,towards:n=>n===void 0?void 0:()=>r({query:e,cursors:[...o,n]})}}var Wo=({tone:e="neutral",title:t,children:r})=>h("span",{class:`badge ${e}`,title:t,children:r}),ys=()=>h("span",{class:"mark reported",title:"The node reports this. This browser has not verified it.",children:[h(Tn,{of:kd}),"reported"]}),kE={neutral:ff,info:ff,warn:gi,bad:mi},Pe=({tone:e="neutral",children:t})=>h("div",{class:`notice ${e}`,role:e==="bad"?"alert":"status",children:[h(Tn,{of:kE[e]}),h("div",{children:t})]}),fl=({icon:e=_d,children:t})=>h("div",{class:"empty",children:[h(Tn,{of:e}),h("div",{children:t})]}),Ou=({what:e="Loading"})=>h("div",{class:"loading","aria-busy":"true",children:[h("span",{class:"unseen",children:[e," \u2026"]}),h("i",{}),h("i",{}),h("i",{})]}),SE=new Map([["not_yet","There is nothing yet. This page keeps looking."],["behind","This node has fallen behind its shard. This page retries, and another node may know more."],["disconnected","The node does not answer. This page retries."],["no_answer","The node does not answer. This page retries."],["shard_unavailable","The shard does not answer. This page retries."]]);function ar({of:e,what:t}){return e?h(Pe,{tone:e.kind==="not_yet"?"neutral":"warn",children:[t,": ",SE.get(e.kind)??Ke(e.message)]}):h(Ou,{what:t})}function vE(){let e=Co(null);return Vh(()=>{let t=e.current,[r,o]=[0,0],n=()=>{t.clientWidth!==r&&t.removeAttribute("data-stacked"),r=t.clientWidth,t.firstElementChild.clientWidth>r+1&&t.setAttribute("data-stacked","")},s=new ResizeObserver(()=>o=requestAnimationFrame(n));return s.observe(t),s.observe(t.firstElementChild),n(),()=>{s.disconnect(),cancelAnimationFrame(o)}},[]),e}function AE({label:e,columns:t,rows:r,keyOf:o}){return h("div",{class:"table",ref:vE(),children:h("table",{"aria-label":e,children:[h("thead",{children:h("tr",{children:t.map(({name:n,align:s})=>h("th",{scope:"col",class:s,children:n}))})}),h("tbody",{children:r.map((n,s)=>h("tr",{children:t.map(({name:a,cell:i,align:l,wide:f})=>h("td",{"data-name":a,class:f?"wide":l,children:i(n)}))},o?.(n)??s))})]})})}function Bu(e){return e.rows.length>0?h(AE,{...e},e.label):h(fl,{children:e.empty??"Nothing is here yet."})}var Zp=3e4,Jp=new Set;function TE(e=3e4){Zp=Math.max(Zp,performance.now()+e),[...Jp].forEach(t=>t())}for(let e of["pointermove","pointerdown","keydown","input","wheel","hashchange","focus"])addEventListener(e,()=>TE(),{passive:!0});function Ru(e,t){let r=performance.now(),o=r<Zp?e:Math.max(e,1e4),n=()=>{clearTimeout(a),Jp.delete(s)},s=()=>{n(),t()},a=setTimeout(s,Math.ceil(r/o+.1)*o-r);return o>e&&Jp.add(s),n}var zt=class{#e=new Set;#t;constructor(t){this.#t=t}get value(){return this.#t}set(t){this.#t=t,this.#e.forEach(r=>r(t))}subscribe(t){return t(this.#t),this.#e.add(t),()=>{this.#e.delete(t)}}};function ro(e){let[,t]=Le(e.value);return bt(()=>e.subscribe(t),[e]),e.value}var CE=new Intl.DateTimeFormat("en-GB",{year:"numeric",month:"short",day:"numeric",hour:"2-digit",minute:"2-digit",second:"2-digit",timeZoneName:"short"}),pb=new zt(0);function mb(){document.hidden||pb.set(Date.now()),Ru(2e3,mb)}mb();function Qp(){return ro(pb),Date.now()}function PE({us:e,text:t}){let r=new Date(Number(e)/1e3),o=Xr(()=>Number.isNaN(r.getTime())?void 0:CE.format(r),[e]);return o?h("time",{dateTime:r.toISOString(),title:t?o:r.toISOString(),children:t??o}):h("span",{class:"quiet",children:"beyond the calendar"})}var Mu=({us:e})=>h(PE,{us:e});var Pn=Vn(void 0),La=Vn(!0),gb=()=>Rr(Pn)?.currency,Ia=({of:e})=>h("data",{value:String(e),children:Sr(Ke(String(e)))}),It=({of:e,sign:t})=>h("data",{value:String(e),children:[t,Cn(Ke(String(e)),gb())]}),ir=({text:e})=>h("bdi",{class:"foreign",children:Ke(e)});function hb(e){let t=/^smt[a-z]{0,4}1.{3}/.exec(e)?.[0]??e.slice(0,6);return e.length>20?`${t}\u2026${e.slice(-4)}`:e}function yt({of:e,to:t,full:r}){let[o,n]=[Ke(e),Rr(La)],s=h("code",{title:r?void 0:o,children:r?o:hb(o)});return h("span",{class:r?"id full":"id",children:[t&&n?h("a",{href:`#/${t}/${o}`,children:s}):s,h(sl,{text:o,what:hb(o)})]})}var On=({of:e,full:t})=>Xr(()=>h(yt,{of:e,to:Wr(e)?"object":"account",full:t}),[e,t]);var Ua=e=>document.querySelector(`meta[name="${e}"]`)?.content||void 0;function Fa(e){if(!URL.canParse(e))return;let{protocol:t,username:r,password:o,href:n}=new URL(e);return/^(http|ws)s?:$/.test(t)&&!r&&!o?n.replace(/^ws/,"http"):void 0}var yb=Fa(Ua("smt-endpoint")??"")??new URL("./",location.href).href,tm=Ua("smt-fixed-endpoint")?null:new URLSearchParams(location.search).get("endpoint"),ul=Fa(tm??"")??yb,LE=tm!==null&&!Fa(tm),wb=new zt(void 0),pt=new vn(ul,{status:e=>wb.set(e)}),IE=()=>wb.value!==void 0,cl=(e,t={})=>new Promise((r,o)=>{if(pt.call(e,t).then(r,o),IE())return;let n=JSON.stringify({jsonrpc:"2.0",id:0,method:e,params:t});fetch(ul,{method:"POST",body:n}).then(s=>s.json()).then(({result:s})=>s&&r(s),()=>{})});var dl=e=>e instanceof M?e:new M("internal",String(e));function Ut(e,t,r,o){let[n,s]=Le({});return bt(()=>{let a=()=>{},i,l=!1,f=0,u=async()=>{if(l||document.hidden||f++>0)return;let c=await e(i).then(p=>({reply:p}),p=>({error:dl(p)}));if(l)return;i=ds.includes(c.error?.kind??"")?void 0:c.reply??i,s({reply:i,error:c.error,inputs:t}),l=r===void 0&&!c.error?.retryable,a();let d=i===void 0&&c.error?.retryable&&c.error.kind!=="not_yet";a=Ru(Math.min(r??1e3,d?2e3:1/0),u),f>1&&queueMicrotask(u),f=0};return s({}),document.addEventListener("visibilitychange",u),o?.addEventListener("change",u),u(),()=>{l=!0,a(),document.removeEventListener("visibilitychange",u),o?.removeEventListener("change",u)}},[t,r]),n.inputs===t?n:{}}var ws=(e,t={},r)=>Ut(()=>cl(e,t),JSON.stringify([e,t]),r),em=new Map;function Vo(e){return em.has(e.hash)||em.set(e.hash,new vn(ul,{network:e})),em.get(e.hash)}function bb({children:e}){let[t,r]=zh(n=>console.error(n));if(bt(()=>{if(t)return addEventListener("hashchange",r),()=>removeEventListener("hashchange",r)},[t]),!t)return h(ke,{children:e});let o=t instanceof M&&t.is("newer_version","damaged");return h(Vt,{title:"This view has failed",actions:h("button",{onClick:r,children:"Try again"}),children:h(Pe,{tone:"bad",children:[o?"Stored data is unreadable.":"The node may have sent a malformed reply."," ",h("code",{children:h(ir,{text:String(t)})})]})})}var rm="smt genesis",_b="smt assets",Lu=()=>un(rm,/^[0-9a-f]{64}$/);var pl=()=>un(_b,/^[0-9a-z ]*$/i)?.match(/\w+/g)??[];function kb(e,t){let r=pl().filter(o=>o!==e);localStorage.setItem(_b,[...r,...t?[e]:[]].join(" "))}var Sb=(e,t)=>`smt hand-overs ${e} ${t}`,om=(e,t)=>un(Sb(e,t),/^[0-9a-f ]+$/)?.split(" ")??[];function vb(e,t,r){if(!(r.length<=om(e,t).length))try{localStorage.setItem(Sb(e,t),r.join(" "))}catch{}}var Iu=new zt(0),Ab=Lu,bs=()=>Ab()??Ua("smt-genesis")?.toLowerCase(),nm=()=>Iu.value,UE=()=>Iu.set(Iu.value+1);addEventListener("storage",({key:e})=>(e===rm||e===null)&&UE());var sm=()=>ro(Iu);var FE=new Ea,Tb=new zt(void 0),Da,Uu;async function DE(e){let t=await FE.finish(e,r=>(Tb.set({done:r.offset,total:Number(e.file_bytes)}),pt.call("smt_getGenesis",r)));if(t.file===void 0)throw new M("unverifiable","the node does not send the genesis file");return Ba(t)}async function NE(e){let t=await cl("smt_getGenesis");return t.file!==void 0?Ba(t):(await e?.catch(()=>{}),(!Uu||Uu.hash!==t.hash)&&(Uu=await DE(t).finally(()=>Tb.set(void 0))),Uu)}function Eb(){if(Da?.pinChanges!==nm()){let e=Da={network:NE(Da?.network),pinChanges:nm()};e.network.catch(()=>Da===e&&(Da=void 0))}return Da.network}async function am(){let e=await Eb();if((bs()??e.hash)===e.hash)return e;throw new M("wrong_network","the node belongs to another network than the pinned one")}var Cb={abi:1,name:"Table",text:"A table of texts that everybody may change.",state:[],methods:[{id:1,name:"put",kind:"mutator",text:"Sets the value of a key.",arguments:[{name:"key",type:"string"},{name:"value",type:"string"}],returns:"unit"},{id:2,name:"remove",kind:"mutator",text:"Removes a key. Answers whether it had a value.",arguments:[{name:"key",type:"string"}],returns:"bool"},{id:3,name:"add",kind:"mutator",text:"Adds a number to the value of a key, and answers the sum. A missing value counts as 0.",arguments:[{name:"key",type:"string"},{name:"number",type:"i64"}],returns:"i64"},{id:4,name:"get",kind:"getter",text:"The value of a key.",arguments:[{name:"key",type:"string"}],returns:{option:"string"}},{id:5,name:"list",kind:"getter",text:"Keys and values behind a key, in the order of the keys; at most 1,000.",arguments:[{name:"after",type:"string"},{name:"limit",type:"u32"}],returns:{list:{tuple:["string","string"]}}}]};var Pb={abi:1,name:"Registry",text:"Programs that people have published, and the objects that run them.",state:[],methods:[{id:1,name:"upload",kind:"mutator",text:"Uploads a part of a module. The program is named by its hash.",arguments:[{name:"program",type:"bytes"},{name:"number",type:"u32"},{name:"part",type:"bytes"}],returns:"unit"},{id:2,name:"publish",kind:"mutator",text:"Publishes a program whose parts the caller has uploaded.",arguments:[{name:"program",type:"bytes"},{name:"parts",type:"u32"}],returns:"unit"},{id:3,name:"create",kind:"mutator",text:"Creates an object that runs a program. Answers its address. The arguments of its `init` may follow, as the bytes of a CBOR array, and then an address whose family it joins.",arguments:[{name:"program",type:"bytes"}],returns:"address"},{id:4,name:"upgrade",kind:"mutator",text:"Gives an object of the caller another program.",arguments:[{name:"object",type:"address"},{name:"program",type:"bytes"}],returns:"unit"},{id:5,name:"cancel",kind:"mutator",text:"Ends an upgrade and drops all that it has changed.",arguments:[{name:"object",type:"address"}],returns:"unit"},{id:6,name:"seal",kind:"mutator",text:"Gives up the right to upgrade or remove an object and to release its storage, for ever.",arguments:[{name:"object",type:"address"}],returns:"unit"},{id:7,name:"assign",kind:"mutator",text:"Moves free units of storage from the caller's quota to an object's.",arguments:[{name:"object",type:"address"},{name:"units",type:"u32"}],returns:"unit"},{id:8,name:"release",kind:"mutator",text:"Gives up free units of the caller, or of an object of the caller. Answers the amount that is paid for them.",arguments:[{name:"holder",type:"address"},{name:"units",type:"u32"}],returns:"u64"},{id:9,name:"remove",kind:"mutator",text:"Deletes an object of the caller that has no balance, no queue and no pending messages. Its units and its gas go to the caller.",arguments:[{name:"object",type:"address"}],returns:"unit"},{id:10,name:"remove_program",kind:"mutator",text:"Deletes the caller's parts of a program, and the program if the caller has published it. If objects of others run it, it stays at their cost.",arguments:[{name:"program",type:"bytes"}],returns:"unit"},{id:11,name:"fund",kind:"receiver",text:"Buys storage or gas for the address in the memo, and pays the rest back.",arguments:[{name:"payment",type:{record:"Payment",fields:[{name:"amount",type:"u64"},{name:"memo",type:"string"},{name:"returned",type:"bool"}]}}],returns:"unit"},{id:12,name:"hand_over",kind:"mutator",text:"Gives an object of the caller to another key, or to an object of its family.",arguments:[{name:"object",type:"address"},{name:"owner",type:"address"}],returns:"unit"},{id:13,name:"give_gas",kind:"mutator",text:"Moves gas from the caller to a key or an object.",arguments:[{name:"holder",type:"address"},{name:"gas",type:"u64"}],returns:"unit"},{id:14,name:"release_gas",kind:"mutator",text:"Gives up all gas of the caller, or of an object of the caller. Answers the amount that is paid for it.",arguments:[{name:"holder",type:"address"}],returns:"u64"},{id:15,name:"set_rates",kind:"mutator",text:"Sets how much gas a second an object of the caller spends on each member, and on all guests together.",arguments:[{name:"object",type:"address"},{name:"member",type:"u64"},{name:"guests",type:"u64"}],returns:"unit"},{id:16,name:"found",kind:"mutator",text:"Creates a sealed object without an owner. Its address follows from the program, the arguments of its `init`, and the gas a second that it spends on guests.",arguments:[{name:"program",type:"bytes"},{name:"arguments",type:"bytes"},{name:"guests",type:"u64"}],returns:"address"},{id:17,name:"storage",kind:"getter",text:"The bytes that a key or an object may store, and the deposit for the next unit, which is 0 if none is for sale.",arguments:[{name:"holder",type:"address"}],returns:{record:"Storage",fields:[{name:"capacity",type:"u64"},{name:"unit_price",type:"u64"}]}}]};function Ob(e,t){let r=e.succession(t);r.follow(om(e.hash,t).map(n=>hs(n,_o)));let o=r.handOvers.map(({bytes:n})=>le(n));vb(e.hash,t,o)}async function Bb(e,t,r){Ob(e,t);let{epoch:o}=hs(r.header,Do);if(o===0n)throw new M("unverifiable","no committee signs the state at genesis",!0);if(o<e.succession(t).newest.since)throw new M("unverifiable","the committee that signed it has been replaced",!0);let n=await du(pt,e,t,r);return Ob(e,t),n}async function Rb(e,t){let r=ue(t,e.address_prefix),o=await pt.call("smt_getProof",{address:t}),n=await Bb(e,$e(r,e.level),o),{balance:s,nextSeq:a}=Bw(He(o.proof),n,r,e.level);return{value:{balance:s,nextSeq:a,epoch:n.epoch,timeUs:n.timeUs},state:n}}async function ml(e,t,r){let o=await pt.call("smt_getObjectProof",{object:at(t,e.address_prefix),key:r}),n=await Bb(e,$e(t,e.level),o);return{value:{value:Rw(He(o.proof),n,t,Re(r))},state:n}}var Mb=new Map;function Lb(e,t){let r=`${e} ${t}`,o=Mb.get(r)??[];Mb.set(r,o);for(let n=0;o.length<2;n++){let s=Ae("smt 2026-12-22 built-in object",he(Se(1,e),Se(4,t),Se(4,n))).subarray(0,16),a=he(s,s.map(i=>~i));$e(a,e)===t&&o.push(a)}return{table:o[0],registry:o[1]}}var Ib=({level:e,address_prefix:t},r)=>at(Lb(e,$e(ue(r),e)).registry,t);async function jE(e,t){let r=He((await pt.call("smt_getProgram",{program:e,object:t})).module);X(ol(r)===e,"the node has sent another module");let o=await WebAssembly.compile(Uint8Array.from(r)).catch(()=>{throw new M("unverifiable","this browser cannot read its module")});return new TextDecoder().decode(WebAssembly.Module.customSections(o,"smt.object")[0])}async function im(e,t,r){let o=ue(t,e.address_prefix),{table:n,registry:s}=Lb(e.level,$e(o,e.level));if(be(o,n))return{value:{description:JSON.stringify(Cb)}};if(be(o,s))return{value:{description:JSON.stringify(Pb)}};if(e.isClosed)throw new M("unverifiable","a closed network proves nothing about its registry");let{value:a,state:i}=await ml(e,s,le(he(We("object\0"),o)));if(!a.value)throw new M("not_yet","the newest signed state does not have this object",!0);let l=new Ve(a.value),[f,u]=[le(l.take(32)),at(l.take(32),e.address_prefix)],c=!l.flag()&&(l.sized(1/0),l.flag()),d=r?.program===f?r.description:await jE(f,t);return{value:{program:f,owner:u,isSealed:c,description:d},state:i}}var WE=6e4,VE=3,zE=2e3;function Fu(e,{epochMs:t}){return(e?Math.abs(Date.now()-Number(e.timeUs/1000n)):0)>Math.max(WE,VE*t)}var lm=class{constructor(t,r){this.network=r;this.#e=t}network;#e;get value(){return this.#e.value}get doubt(){let{state:t,isOfReplaced:r}=this.#e;return r?"replaced":Fu(t,this.network)?"outdated":bs()===this.network.hash?void 0:"unpinned"}},Na=e=>e?.is("bad_proof","bad_receipt","bad_reply")??!1;function GE(e,t,r){let o=async a=>{let i=await am();try{return new lm(await t(i,a?.value),i)}catch(l){throw l instanceof M?l:new M("bad_proof","it is malformed")}},{reply:n,error:s}=Ut(o,JSON.stringify([sm(),e]),r);return{reply:s&&(Na(s)||!s.retryable)?void 0:n,error:s}}var fm=()=>Ut(am,String(sm()));var Ub=e=>GE([e],t=>Rb(t,e),zE);var KE={unpinned:{label:"not pinned",tone:"info",why:"This rests on the genesis that the node has sent."},outdated:{label:"outdated",tone:"warn",why:"By this computer's clock the signed state is not recent, so this may have changed."},replaced:{label:"old keys",tone:"warn",why:"The committee that signed this has been replaced, and its keys may have leaked since."}},XE="The keys of a development network are public, so anybody could forge this.";function YE({doubt:e,network:t}){return Qp(),e==="unpinned"&&t.kind==="development"?{label:"checked",tone:"info",icon:hi,why:""}:e?{...KE[e],icon:hi}:{label:"verified",tone:"good",icon:Sd,why:t.kind==="development"?XE:""}}function Fb({of:e,show:t}){let{label:r,tone:o,icon:n,why:s}=YE(e);return h("span",{class:`mark ${o}`,title:`This browser has checked it. ${s}`,"data-claim":t&&"",children:[h(Tn,{of:n}),t?t(e.value):r]})}function Du({of:e,show:t,otherwise:r}){return e?h("span",{class:"claim","data-claim":"",children:[h("span",{children:t(e.value)})," ",h(Fb,{of:e})]},"verified"):r===void 0?null:h("span",{class:"claim",children:[h("span",{children:r})," ",h(ys,{})]},"reported")}function hl({of:e,what:t}){return e&&Na(e)?h(Pe,{tone:"bad",children:[t," from this node is FALSE: ",Ke(e.message),"."]}):e?.is("no_proofs")?h("p",{class:"quiet",children:"This network has no recursive proofs, because its genesis names no key for them."}):e?.is("wrong_network","unverifiable")?h(Pe,{tone:e.is("wrong_network")?"bad":"neutral",children:[t," cannot be checked: ",Ke(e.message),"."]}):h(ar,{of:e,what:t})}var um=Vn(void 0),it=()=>Rr(um);var eC=4n,tC=7,Db={balance:"0",next_seq:"0",incoming:[]};function Nu(e){let{reply:t,error:r}=ws("smt_getAccount",{address:e},1e3),o=r?.is("unknown_account")?Db:t,{reply:n,error:s}=Ub(e),a=Co({figures:"",since:0n,overdue:void 0,polls:new Set,isCompared:!1}).current,[i,l]=[!1,!1];if(o&&n){let{balance:f,nextSeq:u,epoch:c}=n.value,d=[o.balance,o.next_seq,f,u].join(),p=a.figures!==""&&a.figures!==d;a.figures!==d&&Object.assign(a,{figures:d,since:c,overdue:void 0}),i=o.balance===String(f)&&o.next_seq===String(u);let g=o===Db?r:t;!i&&c-a.since>=eC&&(l=(a.overdue??=g)!==g),a.isCompared||=i||p||l||a.polls.add(n).size>=tC}return{live:o,error:r,signed:a.isCompared?n:void 0,unverified:s,agree:i,isContradicted:l}}function Nb({of:{live:e,signed:t,agree:r,isContradicted:o}}){let n=s=>h("output",{id:"balance",children:h(It,{of:s})});return h(Du,{of:r||o?t:void 0,show:({balance:s})=>n(s),otherwise:e&&n(e.balance)})}var qb=({of:{live:e,isContradicted:t}})=>e&&t?h(Pe,{tone:"bad",children:["The node reports a balance of ",h(It,{of:e.balance})," after ",h(Ia,{of:e.next_seq})," ","payments, but the shard keeps signing other figures. This page shows the signed ones."]}):null;var rC=0,oC=4294967040,nC=4294967072,jb=({id:e,kind:t})=>e!==rC&&e<oC&&(t==="getter"||t==="mutator"),gl=({methods:e},t)=>e.find(r=>r.id===t),$b=(e,t)=>gl(e,t)?.name??(t===nC?"retry":`method ${t}`),cm=new WeakMap;function qa(e){return typeof e=="string"||"bytes"in e?{is:"scalar",type:e}:(cm.has(e)||cm.set(e,sC(e)),cm.get(e))}function sC(e){return"option"in e?{is:"option",of:e.option}:"list"in e?{is:"list",of:e.list}:"array"in e?{is:"list",of:e.array,length:e.len}:"set"in e?{is:"list",of:e.set,distinct:"items"}:"map"in e?{is:"list",of:{tuple:[e.key,e.map]},distinct:"keys"}:"tuple"in e?{is:"struct",fields:e.tuple.map((t,r)=>({name:`${r}`,type:t}))}:"record"in e?{is:"struct",fields:e.fields}:{is:"enum",variants:e.cases.map(t=>typeof t=="string"?{name:t,fields:[]}:t)}}var dm=e=>e.every(({name:t},r)=>t===`${r}`),qu=e=>({record:"",fields:e});var Hb={unit:"()",string:"String",bytes:"Bytes",address:"Address"};function oo(e){return typeof e=="string"?Hb[e]??e:"bytes"in e?`[u8; ${e.bytes}]`:"option"in e?`Option<${oo(e.option)}>`:"list"in e?`Vec<${oo(e.list)}>`:"array"in e?`[${oo(e.array)}; ${e.len}]`:"set"in e?`BTreeSet<${oo(e.set)}>`:"map"in e?`BTreeMap<${oo(e.key)}, ${oo(e.map)}>`:"tuple"in e?`(${e.tuple.map(oo).join(", ")})`:("record"in e?e.record:e.choice).replace(/\b(unit|string|bytes|address)\b/g,t=>Hb[t])}var aC=2048*2048,_s=(e,t,r)=>String.fromCharCode(...e.subarray(t,t+r.length))===r;function Hu(e){let t=new DataView(e.buffer,e.byteOffset,e.length);try{let r=iC(e,t)??lC(e,t)??fC(e,t),o=r?r.width*r.height:0;return o>0&&o<=aC?{...r,bytes:e}:void 0}catch{return}}var ju=({format:e,bytes:t})=>`data:image/${e.toLowerCase()};base64,${Ex.encode(t)}`;function iC(e,t){if(_s(e,0,`\x89PNG\r

\0\0\0\rIHDR`))return{format:"PNG",width:t.getUint32(16),height:t.getUint32(20)}}function lC(e,t){if(_s(e,0,"\xFF\xD8"))for(let r=2;;r+=2+t.getUint16(r+2)){let o=t.getUint16(r);if(o>=65472&&o<=65474)return{format:"JPEG",width:t.getUint16(r+7),height:t.getUint16(r+5)};if(![65476,65499,65501,65534].includes(o)&&(o<65504||o>65519))return}}function fC(e,t){if(!_s(e,0,"RIFF")||!_s(e,8,"WEBP"))return;let r=(o,n,s)=>(t.getUint32(o,!0)>>>n)%2**s;return _s(e,12,"VP8 ")?{format:"WebP",width:r(26,0,14),height:r(26,16,14)}:_s(e,12,"VP8L")?{format:"WebP",width:r(21,0,14)+1,height:r(21,14,14)+1}:_s(e,12,"VP8X")?{format:"WebP",width:r(24,0,24)+1,height:r(26,8,24)+1}:void 0}function ks(e,t,r=Uo){try{let o=r(t);return e&&$u(e,o,{steps:cC+dC*t.length})?{type:e,plain:o}:{plain:zb(o,uC)?o:t}}catch{return{plain:t}}}var uC=40,[cC,dC]=[1e4,8],pC=1e6,zb=(e,t)=>!Array.isArray(e)||t>0&&e.every(r=>zb(r,t-1)),pm=e=>Array.isArray(e)?e:[e];function $u(e,t,r){if(--r.steps<0)return!1;let o=qa(e);switch(o.is){case"scalar":return mC(o.type,t);case"option":return t===null||$u(o.of,t,r);case"list":return Array.isArray(t)&&t.every(n=>$u(o.of,n,r));case"struct":return Wb(o.fields,t,r);case"enum":{let[n,...s]=pm(t);return typeof n=="number"&&n in o.variants&&Wb(o.variants[n].fields,s,r)}}}var Wb=(e,t,r)=>Array.isArray(t)&&t.length<=e.length&&e.every(({type:o},n)=>$u(o,t[n]??null,r));function mC(e,t){if(e==="unit")return t===null;if(e==="address")return t instanceof Uint8Array&&t.length===32;try{return $r(e).read(t,""),!0}catch{return!1}}var yl=(e,t,r)=>({type:e[r].type,plain:t[r]??null});function Wu(e,t){let r="";for(let{text:o}of So(e,t)){if(r.length>pC)return`${r} \u2026`;r+=o}return r}var xl=e=>({kind:"sign",text:e});function*So({type:e,plain:t},r){let o=e&&qa(e);switch(o?.is){case void 0:return yield*Array.isArray(t)?wl("[",t,"]",n=>So({plain:n},r)):[Gb(t)];case"scalar":return yield gC(o.type,t,r);case"option":return yield*So(t===null?{plain:t}:{type:o.of,plain:t},r);case"list":return yield*hC(o,t,r);case"struct":return yield*Vb(o.fields,t,r);case"enum":{let[n,...s]=pm(t),{name:a,fields:i}=o.variants[n];yield{kind:"word",text:dm(i)?a:`${a} `},i.length>0&&(yield*Vb(i,s,r))}}}function*wl(e,t,r,o){yield xl(e);for(let[n,s]of t.entries())n>0&&(yield xl(", ")),yield*o(s,n);yield xl(r)}function hC({of:e,distinct:t},r,o){if(t!=="keys")return wl("[",r,"]",s=>So({type:e,plain:s},o));let{fields:n}=qa(e);return wl("{",r,"}",function*(s){yield*So(yl(n,s,0),o),yield xl(": "),yield*So(yl(n,s,1),o)})}function Vb(e,t,r){return dm(e)?wl("(",e,")",(o,n)=>So(yl(e,t,n),r)):wl("{ ",e," }",function*({name:o},n){yield{kind:"name",text:`${o}: `},yield*So(yl(e,t,n),r)})}function gC(e,t,r){if(e==="unit")return xl("()");let o=$r(e).read(t,r);return e==="address"?{kind:"address",text:o}:Gb(e==="f32"?xC(o):o)}function xC(e){let t=[6,7,8,9].map(r=>Number(e.toPrecision(r)));return Number.isInteger(e)?e:t.find(r=>Math.fround(r)===e)??e}function Gb(e){return e instanceof Uint8Array?{kind:"bytes",text:`0x${le(e)}`,picture:Hu(e)}:typeof e=="string"?{kind:"text",text:JSON.stringify(e)}:e===null||typeof e=="boolean"?{kind:"word",text:String(e??"None")}:{kind:"number",text:String(e)}}var aD=qu([{name:"len",type:"u32"},{name:"highest_auto_key",type:"u64"}]),Kb=({name:e})=>le(We(`${e}\0`)),Xb=({kind:e})=>e==="plain"||e==="value";var[wC,bC,_C,kC,SC]=[1,2,2,5,6],[Ha,Zb]=[3,4],Yb=["1 getter metadata() Metadata","3 mutator transfer(Address,u64) ()","4 mutator transfer_and_call(Address,u64,String,Option<u64>) ()"],vC={token:[...Yb,"2 getter balance(Address) u64","5 getter supply() u64"],inscriptions:[...Yb,"2 getter holder(u64) Address","5 getter content(u64) Bytes","6 getter held_by(Address,PageRange) Page<u64>"]},AC=({id:e,kind:t,name:r,arguments:o,returns:n})=>`${e} ${t} ${r}(${o.map(({type:s})=>oo(s))}) ${oo(n)}`;function mm(e,t){return pt.repeat(async()=>{let r=await pt.call("smt_getObject",{object:t});if(e.isClosed&&r.program)return{description:JSON.parse(r.description),doubt:"closed"};let{value:o,state:n}=await im(e,t);if(o.program!==r.program)throw new M("not_yet","the signed state has another program than the node",!0);return{description:JSON.parse(o.description),isSealed:o.isSealed??!0,...Fu(n,e)&&{doubt:"outdated"}}})}async function TC(e,t,{state:r}){let o=r.find(({name:l})=>l==="metadata");if(e.isClosed||!o||!Xb(o)||oo(o.type)!=="Metadata")return;let{value:n,state:s}=await pt.repeat(()=>ml(e,ue(t,e.address_prefix),Kb(o)));if(!n.value||Fu(s,e))return;let{type:a,plain:i}=ks(o.type,n.value);return a&&i[2]}async function hm(e,t,r){let o=l=>r.methods.map(AC).includes(l),n=["token","inscriptions"].find(l=>vC[l].every(o));if(!n)return;let s=pe.record({name:pe.string,symbol:pe.string,decimals:pe.u8}),a=await new $o(pt,t).ask(wC,pe.tuple(),[],s),i=n==="token"&&a.decimals===await TC(e,t,r);return{...a,decimals:i?a.decimals:void 0,address:t,kind:n}}async function bl(e,t){let r=await hm(e,t,(await mm(e,t)).description);if(r)return r;throw new M("no_asset","the object is neither a token nor a collection of inscriptions")}var Vu=({symbol:e,decimals:t},r)=>t===void 0?`${Sr(r)} of the token's smallest units`:Cn(r,{decimals:t,name:/^[a-z]{1,12}$/i.test(e)?`${e} tokens`:"tokens"}),gm=({address:e},t)=>new $o(pt,e).ask(bC,pe.tuple(pe.address),[t],pe.u64);async function Jb(e,t,r){return e.kind==="token"?await gm(e,t)>=r:await new $o(pt,e.address).ask(_C,pe.tuple(pe.u64),[r],pe.address)===t}function Qb(e,t,r){let o=pe.option(pe.bytes);return new $o(pt,e.address).ask(SC,pe.tuple(pe.address,pe.record({after:o,until:o,limit:pe.u32})),[t,r],pe.record({items:pe.list(pe.u64),next:o}))}var e1=({address:e},t)=>new $o(pt,e).ask(kC,pe.tuple(pe.u64),[t],pe.bytes),zo=new zt([]);function ja(e,t){kb(e,t),zo.set(pl())}var EC=1e3;function xm(){let[e,t]=Le(!1);return bt(()=>{let r,o=()=>{clearTimeout(r),t(!1),!document.hidden&&document.hasFocus()&&(r=setTimeout(t,EC,!0))},n=new AbortController;for(let s of["focus","blur","visibilitychange"])addEventListener(s,o,{signal:n.signal});return o(),()=>(n.abort(),clearTimeout(r))},[]),e}function vr({submit:e,children:t}){let{busy:r,error:o,run:n}=al();return h("form",{onSubmit:a=>{a.preventDefault();let i=Object.fromEntries(new FormData(a.currentTarget));n(()=>e(i,a.submitter?.id))},children:h("fieldset",{class:"stack",disabled:r,children:[t,r&&h(Pe,{children:"One moment \u2026"}),o&&h(Pe,{tone:"bad",children:o})]})})}var lr=({label:e,...t})=>h(xs,{label:e,children:h("input",{autocomplete:"off",autocapitalize:"off",spellcheck:!1,required:!0,...t})}),zu=()=>h(lr,{label:"Passphrase",name:"passphrase",type:"password",autocomplete:"current-password"}),$a=({text:e})=>h("code",{class:"quoted",children:h(ir,{text:e})}),Ss=({of:e})=>h("div",{children:[h($a,{text:JSON.stringify(e.name.slice(0,80))}),h(yt,{of:e.address,full:!0})]});function Gu(){let{network:e,address:t}=it(),r=ws("smt_nodeInfo").reply,o=Fa(r?.faucet_url??""),[n,s]=Le(!1);return e.kind==="value"||!(r?.faucet||o)?null:h(vr,{submit:async()=>{let i=r.faucet?void 0:new vn(o,{network:e});await(i??Vo(e)).call("smt_faucet",{address:t}).finally(()=>i?.close()),s(!0)},children:[h("button",{children:"Get money from the faucet"}),n&&h("small",{class:"quiet",children:"The faucet has paid. It arrives in a few seconds."})]})}var t1=2000000n,_l=64000000n,r1=2n*_l;var Ku=(e,t)=>(e*t+t1-1n)/t1;function o1(e,t){if(e==="gas"||e==="storage")return{goods:e};let[,r,o]=/^(\w{58})(?: (gas|\d+))?$/.exec(e)??[];for(let n of r?Object.values(Mi):[])try{return{goods:o==="gas"?"gas":"storage",holder:at(ue(`${n}1${r}`),t)}}catch{continue}}var CC=2e5,n1=async(e,t)=>qo(await Vo(e).newId(t));async function s1(e,t){Op({...t,id:void 0},e,0),t.id&&Op(t,e,await n1(e,t.payee));let r=t.method===void 0?void 0:await PC(e,t),o=t.asset?await bl(e,t.asset):r?.asset;return{request:t,call:r,asset:o}}async function PC(e,t){let[r,o]=[t.payee,e.address_prefix],n=await mm(e,r),s=gl(n.description,t.method);if(s?.kind!=="mutator"||!jb(s))throw ps("the object has no such mutator");if(t.amount&&!s.payable)throw ps("the method takes no money");let a=ks(qu(s.arguments),Ji(t));if(!a.type)throw ps("the arguments do not fit the method");let i=`${s.name} ${Wu(a,o)}`;if(i.length>CC)throw ps("the arguments are too long to show");let l=await hm(e,r,n.description),[f,u]=a.plain,c=l&&[Ha,Zb].includes(s.id)?{to:pe.address.read(f,o),count:pe.u64.read(u,o)}:void 0,d=!!(e.prices&&!t.amount&&(t.ownGas||s.caller_pays));return{...n,text:i,asset:l,gift:c,usesOwnGas:d}}async function a1(e,{request:t,call:r},o){if(!r?.usesOwnGas)return 0n;let n=Jf($e(ue(t.payee),e.level),e.level),s=await Vo(e).insist("smt_getResources",{address:o,shard:n});return mu(s).balance<_l?Ku(r1,e.fee):0n}function i1(e){let t={...e.plan.request,id:e.id};return t.amount?OC(e,t):BC(e,t)}async function OC({network:e,key:t,isUnwanted:r,proven:o},n){let s=new An(Vo(e),t),[a,i]=[Ho(n),kn(n)],l=r?await s.cancel(a):await s.pay(n.payee,i.amount,{id:a,memo:i.memo,wait:"final"}).catch(f=>f.is("cancelled")?s.cancel(a):Promise.reject(f));return o({receipt:l.receipt}),Ta(l,i),s.reach(l,er(i.payee)?"credited":"final")}async function BC({network:e,plan:t,key:r,gasMoney:o,proven:n},s){let[a,i,l]=[Vo(e),Ho(s),s.payee];if(o>0n&&await n1(e,l)<cu(i).expiresMs){let c={id:i,near:l};await new An(a,r).buyGas(r.address(e.address_prefix),o,c)}let f={object:l,method:s.method,arguments:Ji(s),fuel:Lp,payer:t.call.usesOwnGas?"caller":void 0,id:i},u=le(r.publicKey);await a.calls().make(r,f,{},c=>n({...c,publicKey:u}))}var RC={closed:"This network is closed, so the wallet has only the node's word for what this call means.",outdated:"By this device's clock, the proof of what this call means is old. The object may have another program by now."};function MC({call:{asset:e,gift:t}}){return e.kind==="inscriptions"?h("b",{children:["inscription ",String(t.count)]}):h(ke,{children:[h("b",{children:Vu(e,t.count)}),!!e.decimals&&h("small",{class:"quiet",children:[" (",Sr(t.count)," units)"]})]})}function LC({usesOwnGas:e,gasMoney:t}){let{fee:r}=it().network;return e?h(ke,{children:["You pay it: at most ",h(It,{of:Ku(_l,r)}),", and usually far less.",t>0n&&h("div",{children:["The wallet first buys you gas for ",h(It,{of:t})," and a fee of ",h(It,{of:r}),". What is left pays for later calls."]})]}):h(ke,{children:"The object pays it."})}function IC({request:e,call:t}){if(!t)return null;let{doubt:r,asset:o,gift:n,isSealed:s}=t;return h(ke,{children:[r&&h(Pe,{tone:"warn",children:RC[r]}),o&&!zo.value.includes(o.address)&&h(Pe,{tone:"warn",children:"This asset is not in your list. Anybody can copy a name, so check its address."}),n&&e.method===Ha&&Wr(n.to)&&h(Pe,{tone:"warn",children:"The receiver is an object. It is not told, so this may be lost."}),h("small",{class:"quiet",children:["The object's program decides what a call does, and can give away whatever it keeps for you.",!s&&" Its owner can replace that program."]})]})}function l1({plan:e,gasMoney:t}){let{network:r}=it(),{request:o,call:n}=e,{payee:s,amount:a=0n,memo:i}=o,l=a>0n;return h(ke,{children:[h(En,{of:[["You pay",l&&h("b",{class:"figure",children:h(It,{of:a})})],["You give",n?.gift&&h("span",{class:"figure",children:h(MC,{call:n})})],["Receiver",n?.gift&&h(yt,{of:n.gift.to,full:!0})],[n?.gift?"Asset":Wr(s)?"To the object":"To",n?.asset?h(Ss,{of:n.asset}):h(yt,{of:s,full:!0})],["Call",n&&h($a,{text:n.text})],["Memo, from the request",!!i&&h($a,{text:JSON.stringify(i)})],["Fee",l&&r.fee>0n&&h(ke,{children:[h(It,{of:r.fee}),", so ",h(It,{of:a+r.fee})," in all"]})],["Gas",!l&&!!r.prices&&h(LC,{usesOwnGas:n.usesOwnGas,gasMoney:t})]]}),h(IC,{...e})]})}var f1=on,UC=Qn(()=>new xf);function u1(e,t,r,o){let n=uf(e,"password");try{let s=uf(t,"salt");try{let a=o??new Uint8Array(r),{iHash:i,oHash:l,outputLen:f}=Hi.create(UC,n),u=new Uint8Array(f),c=new Uint8Array(4),d=po(c),p=i._cloneInto().update(s),g=l._cloneInto();i._cloneInto,l._cloneInto;for(let b=1,y=0;y<r;b++,y+=f){let k=a.subarray(y,y+f);d.setInt32(0,b,!1),p._cloneInto(g).update(c).digestInto(u),l._cloneInto(g).update(u).digestInto(u),k.set(u.subarray(0,k.length))}return i.destroy(),l.destroy(),p.destroy(),g.destroy(),Be(u),a}finally{typeof t=="string"&&Be(s)}}finally{typeof e=="string"&&Be(n)}}var FC=1073743872;function ym(e,t,r,o,n){let s=o,a=o+16*n,i=t+(2*n-1)*16,l=e[i],f=e[i+1],u=e[i+2],c=e[i+3],d=e[i+4],p=e[i+5],g=e[i+6],b=e[i+7],y=e[i+8],k=e[i+9],w=e[i+10],v=e[i+11],_=e[i+12],T=e[i+13],E=e[i+14],R=e[i+15];for(let B=0;B<2*n;B++){l^=e[t],f^=e[t+1],u^=e[t+2],c^=e[t+3],d^=e[t+4],p^=e[t+5],g^=e[t+6],b^=e[t+7],y^=e[t+8],k^=e[t+9],w^=e[t+10],v^=e[t+11],_^=e[t+12],T^=e[t+13],E^=e[t+14],R^=e[t+15],t+=16;let $=l,F=f,L=u,W=c,D=d,H=p,G=g,j=b,N=y,Z=k,Y=w,ee=v,oe=_,te=T,z=E,P=R;for(let J=0;J<4;J++){{let q=$+oe|0;D^=q<<7|q>>>25}{let q=D+$|0;N^=q<<9|q>>>23}{let q=N+D|0;oe^=q<<13|q>>>19}{let q=oe+N|0;$^=q<<18|q>>>14}{let q=H+F|0;Z^=q<<7|q>>>25}{let q=Z+H|0;te^=q<<9|q>>>23}{let q=te+Z|0;F^=q<<13|q>>>19}{let q=F+te|0;H^=q<<18|q>>>14}{let q=Y+G|0;z^=q<<7|q>>>25}{let q=z+Y|0;L^=q<<9|q>>>23}{let q=L+z|0;G^=q<<13|q>>>19}{let q=G+L|0;Y^=q<<18|q>>>14}{let q=P+ee|0;W^=q<<7|q>>>25}{let q=W+P|0;j^=q<<9|q>>>23}{let q=j+W|0;ee^=q<<13|q>>>19}{let q=ee+j|0;P^=q<<18|q>>>14}{let q=$+W|0;F^=q<<7|q>>>25}{let q=F+$|0;L^=q<<9|q>>>23}{let q=L+F|0;W^=q<<13|q>>>19}{let q=W+L|0;$^=q<<18|q>>>14}{let q=H+D|0;G^=q<<7|q>>>25}{let q=G+H|0;j^=q<<9|q>>>23}{let q=j+G|0;D^=q<<13|q>>>19}{let q=D+j|0;H^=q<<18|q>>>14}{let q=Y+Z|0;ee^=q<<7|q>>>25}{let q=ee+Y|0;N^=q<<9|q>>>23}{let q=N+ee|0;Z^=q<<13|q>>>19}{let q=Z+N|0;Y^=q<<18|q>>>14}{let q=P+z|0;oe^=q<<7|q>>>25}{let q=oe+P|0;te^=q<<9|q>>>23}{let q=te+oe|0;z^=q<<13|q>>>19}{let q=z+te|0;P^=q<<18|q>>>14}}let C=B&1?a:s;l=l+$|0,r[C]=l,f=f+F|0,r[C+1]=f,u=u+L|0,r[C+2]=u,c=c+W|0,r[C+3]=c,d=d+D|0,r[C+4]=d,p=p+H|0,r[C+5]=p,g=g+G|0,r[C+6]=g,b=b+j|0,r[C+7]=b,y=y+N|0,r[C+8]=y,k=k+Z|0,r[C+9]=k,w=w+Y|0,r[C+10]=w,v=v+ee|0,r[C+11]=v,_=_+oe|0,r[C+12]=_,T=T+te|0,r[C+13]=T,E=E+z|0,r[C+14]=E,R=R+P|0,r[C+15]=R,B&1?a+=16:s+=16}}function DC(e,t,r){let o=Jn({dkLen:32,asyncTick:10,maxmem:FC},r,"opts",["N","r","p","onProgress"]),{N:n,r:s,p:a,dkLen:i,asyncTick:l,maxmem:f,onProgress:u}=o;if(st(n,"N"),st(s,"r"),st(a,"p"),st(i,"dkLen"),st(l,"asyncTick"),st(f,"maxmem"),u!==void 0&&typeof u!="function")throw new TypeError('"onProgress" must be a function');if(s<1)throw new Error('"r" expected integer >= 1');let c=128*s,d=c/4,p=Math.pow(2,32);if(n<=1||(n&n-1)!==0||n>p)throw new Error('"N" expected a power of 2, and 2^1 <= N <= 2^32');if(a<1||a>(p-1)*32/c)throw new Error('"p" expected integer 1..((2^32 - 1) * 32) / (128 * r)');if(i<1||i>(p-1)*32)throw new RangeError('"dkLen" expected integer 1..(2^32 - 1) * 32');rn(i,"dkLen");let g=c*(n+a+1);if(g>f)throw new RangeError('"maxmem" limit was hit: memUsed(128*r*(N+p+1))='+g+", maxmem="+f);if(i>f)throw new RangeError('"maxmem" limit was hit: dkLen='+i+", maxmem="+f);let b=uf(e,"password");typeof t!="string"&&ot(t,void 0,"salt");let y=typeof e=="string"?b:xi(b),k,w,v;try{let E=new Uint8Array(c*a);k=E,u1(y,t,E.length,E),w=new Int32Array(d*n),v=new Int32Array(d)}catch(E){throw Be(y),k&&Be(k),E}let _=Tg(k),T;if(u){let E=2*n*a,R=Math.max(Math.floor(E/1e4),1),B=0;T=()=>{if(B++,u&&(!(B%R)||B===E))try{u(B/E)}catch($){throw Be(k,w,v,y),$}}}return{N:n,r:s,p:a,dkLen:i,blockSize32:d,V:w,B32:_,B:k,tmp:v,pwd:y,blockMixCb:T,asyncTick:l}}function NC(e,t,r,o,n){try{return u1(e,r,t)}finally{Be(r,o,n,e)}}async function c1(e,t,r){let{N:o,r:n,p:s,dkLen:a,blockSize32:i,V:l,B32:f,B:u,tmp:c,pwd:d,blockMixCb:p,asyncTick:g}=DC(e,t,r),b=()=>Be(u,l,c,d);f1(f);let y=o-1;for(let k=0;k<s;k++){let w=i*k;for(let B=0;B<i;B++)l[B]=f[w+B];let v=0;await Td(o-1,g,()=>{ym(l,v,l,v+=i,n),p&&p()},b),ym(l,(o-1)*i,f,w,n),p&&p();let _=f,T=w,E=c,R=0;await Td(o,g,()=>{let $=((_[T+i-16]&y)>>>0)*i;for(let W=0;W<i;W+=8){let D=T+W,H=$+W;_[D]^=l[H],_[D+1]^=l[H+1],_[D+2]^=l[H+2],_[D+3]^=l[H+3],_[D+4]^=l[H+4],_[D+5]^=l[H+5],_[D+6]^=l[H+6],_[D+7]^=l[H+7]}ym(_,T,E,R,n);let F=_;_=E,E=F;let L=T;T=R,R=L,p&&p()},b)}return f1(f),NC(d,a,u,l,c)}function d1(e){return e instanceof Uint8Array||ArrayBuffer.isView(e)&&e.constructor.name==="Uint8Array"&&"BYTES_PER_ELEMENT"in e&&e.BYTES_PER_ELEMENT===1}var Wa=e=>e?`"${e}" `:"",wm=(e,t)=>Object.prototype.hasOwnProperty.call(e,t);function tr(e,t=""){if(typeof e!="number")throw new TypeError(Wa(t)+"expected number, got "+typeof e);if(!Number.isSafeInteger(e)||e<0)throw new RangeError(Wa(t)+"expected integer >= 0, got "+e);return e}function Va(e,t="outputLen"){if(tr(e,t),e>=2**29)throw new RangeError(Wa(t)+"expected fewer than 2^29 bytes");return e}function m1(e,t=""){if(typeof e!="boolean")throw new TypeError(Wa(t)+"expected boolean, got type="+typeof e);return e}function Bn(e,t,r=""){if(d1(e)&&(t===void 0||e.length===t))return e;t!==void 0&&tr(t,"length");let o=d1(e),n=t!==void 0?` of length ${t}`:"",s=o?`length=${e.length}`:`type=${typeof e}`,a=Wa(r)+"expected Uint8Array"+n+", got "+s;throw o?new RangeError(a):new TypeError(a)}function Xu(e){if(typeof e!="function"||typeof e.create!="function")throw new TypeError("expected hash wrapped by utils.createHasher");if(Object.prototype.hasOwnProperty.call(e,"tupleMode")&&e.tupleMode)throw new TypeError("expected a byte-stream hash");if(tr(e.outputLen),tr(e.blockLen),e.outputLen<1||e.blockLen<1)throw new Error("hash blockLen / outputLen must be >= 1")}var qC=(e,t)=>{if(e===null||typeof e!="object"||Array.isArray(e)||Object.prototype.toString.call(e)!=="[object Object]")throw new TypeError(Wa(t==="object"?"":t)+"expected object, got type="+typeof e)},p1=(e,t)=>{if(qC(e,t),ArrayBuffer.isView(e))throw new TypeError(`"${t}" expected object, got ArrayBuffer view`);if(wm(e,"__proto__"))throw new TypeError(`"${t}.__proto__" is not allowed`)};function vs(e,t=!0){if(t!==!0&&t!==!1)throw new TypeError('"checkFinished" expected boolean, got type='+typeof t);if(e.destroyed)throw new Error("hash was destroyed");if(t&&e.finished)throw new Error("digest() was already called")}function Yu(e,t){Bn(e,void 0,"output");let r=t.outputLen;if(!(e.length>=r))throw new RangeError('"output" expected length >= '+r)}function Ar(...e){for(let t=0;t<e.length;t++)e[t].fill(0)}function kl(e){return new DataView(e.buffer,e.byteOffset,e.byteLength)}function HC(e){if(typeof e!="string")throw new TypeError("string expected");let t=new TextEncoder().encode(e);try{return new Uint8Array(t)}finally{Ar(t)}}function bm(e,t=""){return typeof e=="string"?HC(e):Bn(e,void 0,t)}function h1(e,t,r="opts",o=[]){p1(e,"defaults"),t!==void 0&&p1(t,r);let n=Object.assign(Object.create(null),e,t);if(t===void 0)return n;let s=Object.getPrototypeOf(t);if((s===Object.prototype||s===null)&&Object.getOwnPropertyNames(t).length===Object.keys(t).length)return n;for(let a of o.concat(Object.keys(e)))if(wm(t,a))Object.prototype.propertyIsEnumerable.call(t,a)||(n[a]=t[a]);else if(a in t){for(let i=s;i!==null;i=Object.getPrototypeOf(i))if(wm(i,a)){if(i===Object.prototype)break;throw new TypeError(`"${a}" option must be an own property`)}}return n}function g1(e,t){try{return Va(e.outputLen),e.update(t).digest()}catch(r){throw e.destroy(),r}}function x1(e){let t;try{return t=new Uint8Array(Va(e.outputLen)),e.digestInto(t),t}catch(r){throw t&&Ar(t),e.destroy(),r}}function _m(e,t,r,o=!1){let n=Uint8Array.prototype,s=Object.getPrototypeOf,a=ArrayBuffer.isView,i=Object.prototype.hasOwnProperty,l=Object.getOwnPropertyDescriptor(s(n),Symbol.toStringTag).get;return Object.freeze(Object.assign((u,c)=>o&&c!==void 0||!a(u)||s(u)!==n||l.call(u)!=="Uint8Array"||i.call(u,"length")||i.call(u,"buffer")||i.call(u,"byteOffset")||i.call(u,"byteLength")||u.length>t?e(u,c):r(u,u.length),e))}function jC(e,t,r){let o=t(void 0);return e.outputLen=o.outputLen,e.blockLen=o.blockLen,e.canXOF=o.canXOF,e.create=n=>t(n),r&&Object.assign(e,r),Object.freeze(e)}function km(e,t){return jC((o,n)=>{let s=e(n);try{return s.update(o).digest()}catch(a){throw s.destroy(),a}},e,t)}function y1(e=32){tr(e,"bytesLength");let t=typeof globalThis=="object"?globalThis.crypto:null;if(typeof t?.getRandomValues!="function")throw new Error("crypto.getRandomValues must be defined");if(e>65536)throw new RangeError(`"bytesLength" expected <= 65536, got ${e}`);return t.getRandomValues(new Uint8Array(e))}var Sm=e=>({oid:Uint8Array.from([6,9,96,134,72,1,101,3,4,2,e])});var Zu=class{oHash;iHash;blockLen;outputLen;canXOF=!1;finished=!1;destroyed=!1;constructor(t,r){if(Xu(t),Bn(r,void 0,"key"),this.iHash=t.create(),typeof this.iHash.update!="function")throw new Error("expected Hash instance");this.blockLen=this.iHash.blockLen,this.outputLen=this.iHash.outputLen;let o=this.blockLen,n=new Uint8Array(o),s,a;try{if(r.length>o){let i=t.create();try{s=new Uint8Array(Va(i.outputLen)),i.update(r).digestInto(s)}finally{i.destroy()}}n.set(s??r);for(let i=0;i<n.length;i++)n[i]^=54;this.iHash.update(n),this.oHash=a=t.create();for(let i=0;i<n.length;i++)n[i]^=106;a.update(n)}catch(i){throw this.iHash.destroy(),a?.destroy(),i}finally{Ar(n),s&&Ar(s)}}update(t){return vs(this),this.iHash.update(t),this}digestInto(t){vs(this),Yu(t,this),this.finished=!0;let r=t.subarray(0,this.outputLen);this.iHash.digestInto(r),this.oHash.update(r),this.oHash.digestInto(r),this.destroy()}digest(){return vs(this),x1(this)}_cloneInto(t){let r=t;t||=Object.create(Object.getPrototypeOf(this),{});let{oHash:o,iHash:n,finished:s,destroyed:a,blockLen:i,outputLen:l,canXOF:f}=this;return t=t,t.finished=s,t.destroyed=a,t.blockLen=i,t.outputLen=l,t.canXOF=f,t.oHash=o._cloneInto(r?.oHash),t.iHash=n._cloneInto(r?.iHash),t}clone(){return this._cloneInto()}destroy(){this.destroyed=!0,this.oHash.destroy(),this.iHash.destroy()}},w1=(()=>{let e=((t,r,o)=>g1(new Zu(t,r),o));return e.create=(t,r)=>new Zu(t,r),e})();function $C(e,t,r,o){Xu(e);let n=h1({dkLen:32,asyncTick:10},o,"opts",["c"]),{c:s,dkLen:a,asyncTick:i}=n;if(tr(s,"c"),tr(a,"dkLen"),tr(i,"asyncTick"),s<1)throw new Error('"c" (iterations) must be >= 1');if(a<1)throw new RangeError('"dkLen" must be >= 1');if(a>(2**32-1)*e.outputLen)throw new RangeError("derived key too long");Va(a,"dkLen");let l=bm(t,"password");try{let f=bm(r,"salt");try{let u=new Uint8Array(a),{iHash:c,oHash:d,outputLen:p}=w1.create(e,l),g=new Uint8Array(p),b=WC(c,d,f,g);return{c:s,dkLen:a,asyncTick:i,DK:u,outputLen:p,eng:b}}finally{typeof r=="string"&&Ar(f)}}finally{typeof t=="string"&&Ar(l)}}function WC(e,t,r,o){let n=new Uint8Array(4),s=kl(n),a=e._cloneInto().update(r),i=t._cloneInto(),l=e._cloneInto,f=t._cloneInto;return{u1:(u,c)=>{s.setInt32(0,u,!1),a._cloneInto(i).update(n).digestInto(o),t._cloneInto(i).update(o).digestInto(o),c.set(o.subarray(0,c.length))},rounds:(u,c)=>{for(let d=1;d<u;d++){l.call(e,i).update(o).digestInto(o),f.call(t,i).update(o).digestInto(o);for(let p=0;p<c.length;p++)c[p]^=o[p]}},output:u=>(e.destroy(),t.destroy(),a.destroy(),i.destroy(),Ar(o),u)}}function b1(e,t,r,o){let{c:n,dkLen:s,DK:a,outputLen:i,eng:l}=$C(e,t,r,o);for(let f=1,u=0;u<s;f++,u+=i){let c=a.subarray(u,u+i);l.u1(f,c),l.rounds(n,c)}return l.output(a)}var VC=e=>e/2**32|0,zC=e=>e>>>0;function _1(e,t,r,o){let n=VC(r),s=zC(r);e.setUint32(t,o?s:n,o),e.setUint32(t+4,o?n:s,o)}var Sl=class{blockLen;outputLen;canXOF=!1;padOffset;isLE;buffer;view;finished=!1;length=0;pos=0;destroyed=!1;constructor(t,r,o,n){tr(t,"blockLen"),tr(r,"outputLen"),tr(o,"padOffset"),m1(n,"isLE"),this.blockLen=t,this.outputLen=r,this.padOffset=o,this.isLE=n,this.buffer=new Uint8Array(t),this.view=kl(this.buffer)}update(t){vs(this),Bn(t);let{view:r,buffer:o,blockLen:n}=this,s=t.length,a=!1;for(let i=0;i<s;){let l=Math.min(n-this.pos,s-i);if(l===n){if(s-i<2*n&&t.byteLength-i>=n){o.set(s===n?t:t.subarray(i,i+n)),this.process(r,0),o.fill(0),i+=n,a=!0;continue}let f=kl(t);for(;n<=s-i;i+=n)this.process(f,i);a=!0;continue}o.set(i===0&&l===s?t:t.subarray(i,i+l),this.pos),this.pos+=l,i+=l,this.pos===n&&(this.process(r,0),this.pos=0,a=!0)}return this.length+=t.length,a&&this.roundClean(),this}digestInto(t){vs(this),Yu(t,this),this.finished=!0;let{buffer:r,view:o,blockLen:n,isLE:s}=this,{pos:a}=this;r[a++]=128,r.fill(0,a),this.padOffset>n-a&&(this.process(o,0),r.fill(0)),_1(o,n-8,this.length*8,s),this.process(o,0),this.roundClean();let i=this.outputLen,l=i/4,f=this.get();if(i%4||l>f.length)throw new Error("invalid outputLen");for(let u=0,c=0;u<l;u++,c+=4){let d=f[u];s?(t[c]=d,t[c+1]=d>>>8,t[c+2]=d>>>16,t[c+3]=d>>>24):(t[c]=d>>>24,t[c+1]=d>>>16,t[c+2]=d>>>8,t[c+3]=d)}}digest(){let{buffer:t,outputLen:r}=this;this.digestInto(t);let o=t.slice(0,r);return this.destroy(),o}_cloneIntoMeta(t){let{buffer:r,length:o,finished:n,destroyed:s,pos:a}=this;return t.destroyed=s,t.finished=n,t.length=o,t.pos=a,a&&t.buffer.set(r),t}clone(){return this._cloneInto()}};function vm(e,t,r){let o=0;for(let n=2,s=0;s<e.length;n++){let a=2;for(;n%a;)a++;if(a===n){let i=t(n)%1*4294967296|0;e[s++]=i,o=(o<<5)-o+i|0}}if(o!==r)throw new Error("invalid SHA2 constants");return e}var Am=vm(new Uint32Array(8),Math.sqrt,-1516613119);var Tm=Uint32Array.from([1779033703,4089235720,3144134277,2227873595,1013904242,4271175723,2773480762,1595750129,1359893119,2917565137,2600822924,725511199,528734635,4215389547,1541459225,327033209]);var k1=vm(new Int32Array(64),Math.cbrt,-366505483),Ju=new Int32Array(new ArrayBuffer(64)),Em=!1;function A1(e,t,r){e[t]=r>>>24,e[t+1]=r>>>16,e[t+2]=r>>>8,e[t+3]=r}var GC=new Int32Array(8);function T1(e,t){let r=e[0],o=e[1],n=e[2],s=e[3],a=e[4],i=e[5],l=e[6],f=e[7],u=0,c=0;for(let d=0;d<64;d+=2){let p=d&15,g=t[p];if(d>=16){let k=t[p+1&15],w=t[p+14&15];g=(g+((k>>>7|k<<25)^(k>>>18|k<<14)^k>>>3)|0)+(t[p+9&15]+((w>>>17|w<<15)^(w>>>19|w<<13)^w>>>10)|0)|0,t[p]=g}u=((f+k1[d]|0)+g|0)+(l^a&(i^l))|0,u=u+((a>>>6|a<<26)^(a>>>11|a<<21)^(a>>>25|a<<7))|0,c=((r>>>2|r<<30)^(r>>>13|r<<19)^(r>>>22|r<<10))+(r&o^n&(r^o))|0,f=l,l=i,i=a,a=s+u|0,s=n,n=o,o=r,r=u+c|0;let b=d+1&15,y=t[b];if(d>=16){let k=t[b+1&15],w=t[b+14&15];y=(y+((k>>>7|k<<25)^(k>>>18|k<<14)^k>>>3)|0)+(t[b+9&15]+((w>>>17|w<<15)^(w>>>19|w<<13)^w>>>10)|0)|0,t[b]=y}u=((f+k1[d+1]|0)+y|0)+(l^a&(i^l))|0,u=u+((a>>>6|a<<26)^(a>>>11|a<<21)^(a>>>25|a<<7))|0,c=((r>>>2|r<<30)^(r>>>13|r<<19)^(r>>>22|r<<10))+(r&o^n&(r^o))|0,f=l,l=i,i=a,a=s+u|0,s=n,n=o,o=r,r=u+c|0}e[0]=r+e[0]|0,e[1]=o+e[1]|0,e[2]=n+e[2]|0,e[3]=s+e[3]|0,e[4]=a+e[4]|0,e[5]=i+e[5]|0,e[6]=l+e[6]|0,e[7]=f+e[7]|0}function KC(e,t,r,o,n,s){s.set(r);for(let i=0;;i+=64){let l=Math.min(64,Math.max(0,t-i)),f=0;for(;f+4<=l;f+=4){let p=i+f;n[f>>>2]=e[p]<<24|e[p+1]<<16|e[p+2]<<8|e[p+3]}for(let p=f>>>2;p<16;p++)n[p]=0;let u=0,c=24;for(;f<l;f++,c-=8)u|=e[i+f]<<c;t>=i&&l<64&&(n[f>>>2]=u|128<<c);let d=t-i<56;if(d&&(n[15]=t*8),T1(s,n),d)break}let a=new Uint8Array(o);for(let i=0;i<o;i+=4)A1(a,i,s[i>>>2]);return a}function XC(e,t,r,o){let n=!Em,s=n?Ju:new Int32Array(16),a=n?GC:new Int32Array(8);n&&(Em=!0);try{return KC(e,t,r,o,s,a)}finally{for(let i=0;i<16;i++)s[i]=0;for(let i=0;i<8;i++)a[i]=0;n&&(Em=!1)}}function YC(e,t){let r=e.outputLen;return _m(e,119,(o,n)=>XC(o,n,t,r))}var Pm=class extends Sl{S;constructor(t,r){super(64,t,8,!1);let o=new Int32Array(8);o.set(r),this.S=o}get(){return this.S}_cloneInto(t){return(t||=new this.constructor).S.set(this.S),this._cloneIntoMeta(t)}process(t,r){for(let o=0;o<16;o++,r+=4)Ju[o]=t.getInt32(r,!1);T1(this.S,Ju)}roundClean(){for(let t=0;t<16;t++)Ju[t]=0}destroy(){this.destroyed=!0,this.buffer.fill(0);for(let t=0;t<8;t++)this.S[t]=0}},Om=class extends Pm{constructor(){super(32,Am)}};var S1=(()=>{let e=new Uint32Array(160),t=BigInt,r=t(2),o=t(3),n=t(2**32);for(let s=2,a=0;a<160;s++){let i=2;for(;s%i;)i++;if(i<s)continue;let l=t(s)<<t(192),f=t(Math.ceil(Math.cbrt(s)*2**40))<<t(24),u;do u=f,f=(r*u+l/(u*u))/o;while(f<u);e[a++]=Number(u/n),e[a++]=Number(u%n)}return e})(),Qu=new Uint32Array(16),ec=new Uint32Array(16),ZC=new Int32Array(16),Cm=!1;function E1(e,t,r){let o=e[0]|0,n=e[1]|0,s=e[2]|0,a=e[3]|0,i=e[4]|0,l=e[5]|0,f=e[6]|0,u=e[7]|0,c=e[8]|0,d=e[9]|0,p=e[10]|0,g=e[11]|0,b=e[12]|0,y=e[13]|0,k=e[14]|0,w=e[15]|0;for(let _=0;_<80;_++){let T=_&15;if(_>=16){let j=t[T+1&15],N=r[T+1&15],Z=t[T+14&15],Y=r[T+14&15],ee=j>>>1^N<<31^j>>>8^N<<24^j>>>7,oe=j<<31^N>>>1^j<<24^N>>>8^j<<25^N>>>7,te=Z>>>19^Y<<13^Z<<3^Y>>>29^Z>>>6,z=Z<<13^Y>>>19^Z>>>29^Y<<3^Z<<26^Y>>>6,P=r[T+9&15]+r[T]+(oe>>>0)+(z>>>0);t[T]=t[T+9&15]+t[T]+ee+te+(P/2**32|0),r[T]=P}let E=c>>>14^d<<18^c>>>18^d<<14^c<<23^d>>>9,R=c<<18^d>>>14^c<<14^d>>>18^c>>>9^d<<23,B=(w>>>0)+S1[2*_+1]+r[T]+((y^d&(g^y))>>>0)+(R>>>0),$=k+S1[2*_]+t[T]+(b^c&(p^b))+E,F=o>>>28^n<<4^o<<30^n>>>2^o<<25^n>>>7,L=o<<4^n>>>28^o>>>2^n<<30^o>>>7^n<<25,W=o&s^i&(o^s),D=n&a^l&(n^a);k=b,w=y,b=p,y=g,p=c,g=d;let H=(u>>>0)+B;c=f+$+(H/2**32|0)|0,d=H|0,f=i,u=l,i=s,l=a,s=o,a=n;let G=B+(L>>>0)+(D>>>0);o=$+F+W+(G/2**32|0)|0,n=G|0}let v=(e[1]>>>0)+(n>>>0);e[0]+=o+(v/2**32|0),e[1]=v,v=(e[3]>>>0)+(a>>>0),e[2]+=s+(v/2**32|0),e[3]=v,v=(e[5]>>>0)+(l>>>0),e[4]+=i+(v/2**32|0),e[5]=v,v=(e[7]>>>0)+(u>>>0),e[6]+=f+(v/2**32|0),e[7]=v,v=(e[9]>>>0)+(d>>>0),e[8]+=c+(v/2**32|0),e[9]=v,v=(e[11]>>>0)+(g>>>0),e[10]+=p+(v/2**32|0),e[11]=v,v=(e[13]>>>0)+(y>>>0),e[12]+=b+(v/2**32|0),e[13]=v,v=(e[15]>>>0)+(w>>>0),e[14]+=k+(v/2**32|0),e[15]=v}function v1(e,t,r){if(r+4<=t)return e[r]<<24|e[r+1]<<16|e[r+2]<<8|e[r+3];let o=0;for(let n=0;n<4&&r+n<=t;n++)o|=(r+n<t?e[r+n]:128)<<24-8*n;return o}function JC(e,t,r,o,n,s,a){n.set(r);let i=t<112?128:256;for(let f=0;f<i;f+=128){for(let u=0;u<16;u++)s[u]=v1(e,t,f+u*8),a[u]=v1(e,t,f+u*8+4);f+128===i&&(a[15]=t*8),E1(n,s,a)}let l=new Uint8Array(o);for(let f=0;f<o;f+=4)A1(l,f,n[f>>>2]);return l}function QC(e,t,r,o){let n=!Cm,s=n?ZC:new Int32Array(16),a=n?Qu:new Uint32Array(16),i=n?ec:new Uint32Array(16);n&&(Cm=!0);try{return JC(e,t,r,o,s,a,i)}finally{Ar(s,a,i),n&&(Cm=!1)}}function e3(e,t){let r=e.outputLen;return _m(e,239,(o,n)=>QC(o,n,t,r))}var Bm=class extends Sl{S;constructor(t,r){super(128,t,16,!1),this.S=new Int32Array(r)}get(){return this.S}_cloneInto(t){return(t||=new this.constructor).S.set(this.S),this._cloneIntoMeta(t)}process(t,r){for(let o=0;o<16;o++,r+=8)Qu[o]=t.getUint32(r),ec[o]=t.getUint32(r+4);E1(this.S,Qu,ec)}roundClean(){Ar(Qu,ec)}destroy(){this.destroyed=!0,Ar(this.buffer,this.S)}},Rm=class extends Bm{constructor(){super(64,Tm)}};var C1=YC(km(()=>new Om,Sm(1)),Am);var P1=e3(km(()=>new Rm,Sm(3)),Tm);var t3=e=>e[0]==="\u3042\u3044\u3053\u304F\u3057\u3093";function O1(e){for(let t=0;t<e.length;t++){let r=e.charCodeAt(t);if(r>=55296&&r<=56319){if(t+1>=e.length)return!1;let o=e.charCodeAt(++t);if(o<56320||o>57343)return!1}else if(r>=56320&&r<=57343)return!1}return!0}function B1(e){if(typeof e!="string")throw new TypeError("invalid mnemonic type: "+typeof e);if(!O1(e))throw new TypeError("expected well-formed Unicode string");return e.normalize("NFKD")}function R1(e){let t=B1(e),r=t.split(" ");if(![12,15,18,21,24].includes(r.length))throw new Error("Invalid mnemonic");return{nfkd:t,words:r}}function M1(e){if(Bn(e),![16,20,24,28,32].includes(e.length))throw new RangeError("invalid entropy length")}function L1(e,t=128){if(tr(t),t%32!==0||t>256)throw new RangeError("Invalid entropy");return s3(y1(t/8),e)}var I1=e=>{let t=8-e.length/4;return C1(e)[0]>>t<<t};function U1(e){if(!Array.isArray(e)||e.length!==2048||typeof e[0]!="string")throw new TypeError("Wordlist: expected array of 2048 strings");e.forEach(t=>{if(typeof t!="string")throw new TypeError("wordlist: non-string element: "+t);if(!O1(t))throw new TypeError("wordlist: expected well-formed Unicode string")})}function r3(e,t){U1(t);let r=new Uint8Array(e.length+1);r.set(e),r[e.length]=I1(e);let o=[],n=0,s=0;for(let a of r)n=n<<8|a,s+=8,s>=11&&(s-=11,o.push(t[n>>>s&2047]),n&=(1<<s)-1);return o}function o3(e,t){U1(t);let r=e.length/3*4,o=new Uint8Array(r+1),n=0,s=0,a=0;for(let l of e){let f=t.indexOf(l);if(f===-1)throw new Error("Unknown word: "+l);for(n=n<<11|f,s+=11;s>=8;)s-=8,o[a++]=n>>>s&255;n&=(1<<s)-1}s>0&&(o[a]=n<<8-s);let i=o.subarray(0,r);if(o[r]!==I1(i))throw new Error("Invalid checksum");return Uint8Array.from(i)}function n3(e,t){let{words:r}=R1(e),o=o3(r,t);return M1(o),o}function s3(e,t){return M1(e),r3(e,t).join(t3(t)?"\u3000":" ")}function F1(e,t){try{n3(e,t)}catch{return!1}return!0}var a3=e=>{if(typeof e!="string")throw new TypeError("invalid passphrase type: "+typeof e);return B1("mnemonic"+e)};function D1(e,t=""){return b1(P1,R1(e).nfkd,a3(t),{c:2048,dkLen:64})}var tc=Object.freeze(`abandon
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
`));var Mm="smt wallet",i3=[44,7564660,0],l3=2**31,f3={N:2**17,r:8,p:1,dkLen:32},Lm=8,rc=e=>Uint8Array.from(Re(e)),Im=e=>new TextEncoder().encode(e);function u3(e){let{version:t,publicKey:r,salt:o,nonce:n,phrase:s}=ep(e),a=[t,r,o,n,s].join(" ");return/^1 [0-9a-f]{64} [0-9a-f]{32} [0-9a-f]{24} ([0-9a-f]{2})+$/.test(a)}function vl(){let e=un(Mm,{test:u3});return e===void 0?void 0:JSON.parse(e)}var za=new zt(void 0);function N1(){vl()?.phrase!==za.value?.phrase&&za.set(vl())}var q1=()=>L1(tc,256);function H1(e){let t=e.normalize("NFKD").toLowerCase().split(/\s+/).filter(Boolean),r=t.findIndex(o=>!tc.includes(o));if(r>=0)throw new Error(`Word ${r+1} is mistyped.`);if(![12,15,18,21,24].includes(t.length))throw new Error(`A phrase has 12, 15, 18, 21 or 24 words, not ${t.length}.`);if(!F1(t.join(" "),tc))throw new Error("A word is wrong, or two words are swapped.");return t.join(" ")}function Um(e){let t=Hi(aa,Im("ed25519 seed"),D1(e));for(let r of i3){let[o,n]=[t.subarray(0,32),t.subarray(32)],s=he(Uint8Array.of(0),o,Ro(l3+r,4));t=Hi(aa,n,s)}return ua.import(le(t.subarray(0,32)))}async function j1({publicKey:e,salt:t,nonce:r},o){let n=await c1(Im(o.normalize("NFKD")),rc(t),f3),s=["encrypt","decrypt"];return[{name:"AES-GCM",iv:rc(r),additionalData:rc(e)},await crypto.subtle.importKey("raw",Uint8Array.from(n),"AES-GCM",!1,s)]}async function $1(e,t){let r={version:1,publicKey:le(Um(e).publicKey),salt:le(mo(16)),nonce:le(mo(12))},o=await crypto.subtle.encrypt(...await j1(r,t),Im(e));if(vl())throw new Error("Another tab has made a wallet meanwhile. Reload to see it.");let n={...r,phrase:le(new Uint8Array(o))};localStorage.setItem(Mm,JSON.stringify(n)),navigator.storage?.persist?.(),za.set(n)}async function oc(e,t){let r=await crypto.subtle.decrypt(...await j1(e,t),rc(e.phrase)).catch(()=>Promise.reject(new Error("The passphrase is wrong.")));return new TextDecoder().decode(r)}function W1(e){vl()?.phrase===e.phrase&&localStorage.removeItem(Mm),za.set(vl())}var c3=1500,d3=864e5,p3={declined:"the user has declined the request",outcome_unknown:"the user has approved the request before, so it may have happened",abandoned:"the user has given up a request that is too old"};function Fm(e,t=!1,r="declined"){e.reply({error:{kind:r,message:p3[r],signed:t}}),e.leave()}function Nm({of:{kind:e,origin:t}}){return e==="user"?null:h("p",{id:"asker",class:"asker",children:t?h(ke,{children:["Asked by ",h("b",{children:t})]}):"Asked by a link or a code. The wallet cannot tell who has made it."})}function V1({sender:e,action:t,agree:r}){let o=()=>(e.reply(r()),e.leave());return h("div",{class:"choices",children:[h("button",{onClick:()=>Fm(e),children:"Decline"}),h("button",{class:"primary",disabled:!xm(),onClick:o,children:t})]})}function z1({sender:e}){let{address:t,vault:r}=it();return h(Vt,{title:"Share your address?",children:[h(Nm,{of:e}),h(lt,{children:[h(yt,{of:t,full:!0}),h("p",{children:"With it, the site can see your balance and your payments. It cannot spend anything."}),h(V1,{sender:e,action:"Share",agree:()=>({publicKey:r.publicKey})})]})]})}function G1({sender:e,plan:{asset:t}}){return h(Vt,{title:"Add an asset to your list?",children:[h(Nm,{of:e}),h(lt,{children:[h(Ss,{of:t}),h("p",{children:"Anybody can copy a name, so check the address."}),h(V1,{sender:e,action:"Add",agree:()=>(ja(t.address,!0),{})})]})]})}var Dm=({id:e,error:t})=>!!t?.is("too_old","revoked")&&Date.now()-qo(e)>d3;function m3(e,t){let r=e.error;return r.is("insufficient_funds")?"At the last try you had too little money for this.":Dm(e)?"The node says that this request is too old to tell whether it has happened. Find that out before you begin anew.":r.is("too_old","revoked")?"The node cannot tell whether this has happened. Try again later.":r.details.signed===!1?`This try has signed nothing: ${Ke(r.message)}.`:t?"There is no answer yet, so this may be paid, now or later. It is never paid twice.":`There is no answer yet. The call runs at most once, within five minutes of the request. (${Ke(r.message)})`}function h3({error:e},t){return t?e?"Not paid":"Paid":e?"The call has not succeeded":"Done"}function g3({ending:{paid:e,error:t},isPayment:r}){return t?.is("cancelled")?h(Pe,{children:"Cancelled. This request will never pay."}):t?.is("expired")?h(Pe,{tone:"warn",children:"The call has expired without running."}):t?h(Pe,{tone:"bad",children:[r&&t.refused?"The object has refused it, and sends the money back, less the fee.":"It has failed."," ",h("div",{children:["Reason: ",h(ir,{text:JSON.stringify(t.message)})]})]}):e?.replayed?h(Pe,{tone:"info",children:"You had already paid this. Nothing more was paid."}):h(Pe,{tone:"info",children:r?"Paid.":"Done."})}function x3({request:e},t){let{address:r}=it();return Ut(async()=>{if(!t||!e.amount)return!1;let n={address:r,ids:[Ho({...e,id:t})]};return(await pt.call("smt_getRequests",n)).requests[0].state==="paid"},"").reply??!1}function K1({sender:e,plan:t}){let{network:r,address:o}=it(),n=Ut(()=>a1(r,t,o),o),s=t.request.amount?"Approve this payment?":"Approve this call?",[a,i]=Le(s);return h(Vt,{title:a,children:[h(Nm,{of:e}),n.reply===void 0?h(ar,{of:n.error,what:"Your gas"}):h(lt,{children:[h(l1,{plan:t,gasMoney:n.reply}),h(y3,{sender:e,plan:t,gasMoney:n.reply,setHeading:i})]})]})}function y3({sender:e,plan:t,gasMoney:r,setHeading:o}){let{network:n,address:s,vault:a}=it(),{request:i,asset:l}=t,f=Xr(()=>new Ra(s,kn(i)),[]),u=Co(i.id??f.id),[c,d]=Le(),[p,g]=Le(!1),[b,y]=[xm(),x3(t,u.current)],[k,w]=[!!i.amount,c?.error],v=c&&(!w||w.final);bt(()=>{v&&(f.close(c.id),o(h3(c,k)),!w&&e.kind==="site"&&setTimeout(e.leave,c3))},[c]);let _=async({passphrase:R,isListed:B},$)=>{let F=Um(await oc(a,R)),L=u.current??await Vo(n).newId(i.payee),W=i.id??f.begin(L),D=u.current??=W;B&&ja(l.address,!0);let H={network:n,plan:t,key:F,id:D,gasMoney:r,isUnwanted:$==="cancel"};try{d({id:D,paid:await i1({...H,proven:e.reply})})}catch(G){let j=dl(G);j.details.signed===!1?f.abandon(D):g(!0),d({id:D,error:j})}},T=()=>{let R=p||y?"outcome_unknown":"declined";if(!c||!Dm(c))return Fm(e,p,R);f.close(c.id),Fm(e,p,"abandoned")},E=c?.paid?.id??w?.details.id;return v?h(ke,{children:[h(g3,{ending:c,isPayment:k}),h(En,{of:[["Payment",E&&h("span",{id:"payment",children:h(yt,{of:E,full:!0})})]]}),h("button",{onClick:e.leave,children:"Close"})]}):h(ke,{children:[(k||r>0n)&&!y&&h(w3,{needed:(i.amount||r)+n.fee}),h(b3,{plan:t}),y&&h(Pe,{children:"The node says that you have paid this already. It will not be paid twice, so approve it again to get the receipt."}),h(vr,{submit:_,children:[l&&!zo.value.includes(l.address)&&h("label",{class:"option",children:[h("input",{type:"checkbox",name:"isListed",defaultChecked:!0}),h("span",{children:["Show ",l===t.call?.asset?"this asset":h(Ss,{of:l})," in my wallet"]})]}),e.origin&&h("small",{class:"quiet",children:"If you approve, the site learns your address."}),h(zu,{}),w&&h(Pe,{tone:"warn",children:m3(c,k)}),h("div",{class:"choices",children:[h("button",{type:"button",onClick:T,children:c&&Dm(c)?"Begin anew":p?"Decide later":y?"Close":"Decline"}),h("button",{class:"primary",disabled:!b,children:w?k?"Pay":"Try again":"Approve"})]}),p&&k&&h("button",{id:"cancel",children:"Cancel the payment, for a fee"})]})]})}function w3({needed:e}){let{live:t}=Nu(it().address);if(!t)return null;let r=e-BigInt(t.balance);return h(ke,{children:[h(En,{of:[["You have",h("output",{id:"balance",children:h(It,{of:t.balance})})]]}),r>0n&&h(ke,{children:[h(Pe,{tone:"warn",children:["You lack ",h(It,{of:r}),"."]}),h(Gu,{})]})]})}function b3({plan:{call:e}}){let{address:t}=it();return Ut(async()=>!e?.gift||Jb(e.asset,t,e.gift.count),t).reply===!1?h(Pe,{tone:"warn",children:"The node says that you do not have this, so the call would fail."}):null}var _3=(()=>{let e=[];for(let t=1;t<=40;t++){let r=(16*t+128)*t+64;if(t>=2){let o=Math.floor(t/7)+2;r-=(25*o-10)*o-55,t>=7&&(r-=36)}e.push(r>>>3)}return e})(),k3=["low","medium","quartile","high"],S3={low:[7,10,15,20,26,18,20,24,30,18,20,24,26,30,22,24,28,30,28,28,28,28,30,30,26,28,30,30,30,30,30,30,30,30,30,30,30,30,30,30],medium:[10,16,26,18,24,16,18,22,22,26,30,22,22,24,24,28,28,26,26,26,26,28,28,28,28,28,28,28,28,28,28,28,28,28,28,28,28,28,28,28],quartile:[13,22,18,26,18,24,18,22,20,24,28,26,24,20,30,24,28,28,26,30,28,30,30,30,30,28,30,30,30,30,30,30,30,30,30,30,30,30,30,30],high:[17,28,22,16,22,28,26,26,24,28,24,28,22,24,24,30,28,28,26,28,30,24,30,30,30,30,30,30,30,30,30,30,30,30,30,30,30,30,30,30]},v3={low:[1,1,1,1,1,2,2,2,2,4,4,4,4,4,6,6,6,6,7,8,8,9,9,10,12,12,12,13,14,15,16,17,18,19,19,20,21,22,24,25],medium:[1,1,1,2,2,4,4,4,5,5,5,8,9,9,10,10,11,13,14,16,17,17,18,20,21,23,25,26,28,29,31,33,35,37,38,40,43,45,47,49],quartile:[1,1,2,2,4,4,6,6,8,8,8,10,12,16,12,17,16,18,21,20,23,23,25,27,29,34,34,35,38,40,43,45,48,51,53,56,59,62,65,68],high:[1,1,2,4,4,4,5,6,8,8,11,11,16,16,18,16,19,21,25,25,25,34,30,32,35,37,40,42,45,48,51,54,57,60,63,66,70,74,77,81]},A3={low:1,medium:0,quartile:3,high:2},sc="0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ $%*+-./:";function T3(e){if(e=o2(e),e===1)return[];let t=21+4*(e-1)-7,r=Math.ceil((t-6)/28),o=Math.floor((t-6)/r);o%2?o+=1:(t-6)%r*2>=r&&(o+=2);let n=[6];for(let s=1;s<r;s++)n.push(t-(r-s)*o);return n.push(t),n}function E3(e,t){let r=A3[e]<<3|t,o=r;for(let n=0;n<10;n++)o=o<<1^(o>>9)*1335;return(r<<10|o)^21522}function C3(e){let t=e;for(let r=0;r<12;r++)t=t<<1^(t>>11)*7973;return e<<12|t}var El={numeric:[10,12,14,1,20],alphanumeric:[9,11,13,2,33],byte:[8,16,16,4,48]},r2=(()=>{let e=new Uint8Array(510),t=new Uint8Array(256);for(let r=0,o=1;r<255;r++)e[r]=e[r+255]=o,t[o]=r,o<<=1,o&256&&(o^=285);return{exp:e,log:t}})();function P3(e){let{exp:t,log:r}=r2,o=new Uint8Array(e);o[e-1]=1;for(let n=0,s=1;n<e;n++){for(let a=0;a<e;a++){let i=o[a];o[a]=(i?t[r[i]+r[s]]:0)^(a+1<e?o[a+1]:0)}s=t[r[s]+1]}return o}var X1=[];function O3(e){let t=X1[e];if(t!==void 0)return t;let r=P3(e),{exp:o,log:n}=r2,s=e+3>>>2,a=new Int32Array(256*s);for(let i=1;i<256;i++){let l=n[i];for(let f=0;f<e;f++){let u=r[f];u&&(a[i*s+(f>>>2)]|=o[n[u]+l]<<8*(f&3))}}return X1[e]={gen:r,mul32:a}}var B3=new Int32Array(8);function R3(e,t,r){let o=t.length,n=r.length>>>8,s=n-1,a=B3.fill(0,0,n);for(let l=0;l<e.length;l++){let f=a[0],u=(e[l]^f&255)*n;for(let c=0;c<s;c++){let d=a[c+1];a[c]=(f>>>8|d<<24)^r[u+c],f=d}a[s]=f>>>8^r[u+s]}let i=new Uint8Array(o);for(let l=0;l<o;l++)i[l]=a[l>>>2]>>>8*(l&3);return i}function Hm(e,t){let r=_3[e-1],o=S3[t][e-1],n=v3[t][e-1],s=Math.floor(r/n)-o,a=n-r%n;return{words:o,numBlocks:n,shortBlocks:a,blockLen:s,capacity:(r-o*n)*8}}var Ao=e=>{throw new Error(e)};function o2(e){if(typeof e!="number")throw new TypeError(`"ver" expected number, got type=${typeof e}`);if(!Number.isSafeInteger(e))throw new RangeError(`"ver" expected safe integer, got ${e}`);if(e<1||e>40)throw new RangeError(`Invalid version=${e}. Expected number [1..40]`);return e}function M3(e){let t="numeric";for(let r=0;r<e.length;r++){let o=Ka[e.charCodeAt(r)];if(!(o>=0))return"byte";o>9&&(t="alphanumeric")}return t}var Ka=(()=>{let e=new Int8Array(128).fill(-1);for(let t=0;t<sc.length;t++)e[sc.charCodeAt(t)]=t;return e})();function L3(e,t){let r=e.length,o=Object.keys(El),n=o.map(f=>(4+El[f][t])*6),s=[...n],a=[],i=0;for(let f=0;f<r;f++){let u=e.charCodeAt(f),c=Ka[u];s[0]+=c>=0&&c<10?20:1/0,s[1]+=c>=0?33:1/0,s[2]+=u<128?48:u<2048||u>>11===27?96:144;let d=1/0;for(let p=0;p<3;p++){let g=Math.ceil(s[p]/6)*6;g<d&&(d=g,i=p)}for(let p=0;p<3;p++){let g=d+n[p];g<s[p]&&(s[p]=g,a[p]=[f+1,i,a[i]])}}let l=[];for(let f=a[i];;r=f[0],i=f[1],f=f[2])if(l.unshift({type:o[i],text:e.slice(f?f[0]:0,r)}),!f)return l}function I3(e,t,r){let o=Hm(e,t),n=new Uint8Array(o.capacity>>>3),s=0,a=0,i=0,l=(v,_)=>{for(s=s<<_|v,a+=_;a>=8;)n[i++]=s>>>(a-=8)&255};for(let{type:v,text:_,utf8:T}of r){let E=El[v],R=E[(e+7)/17|0],B=v==="byte"?T??new TextEncoder().encode(_):_,$=B.length;if($>=1<<R&&Ao("Capacity overflow"),l(E[3],4),l($,R),v==="numeric")for(let F=0;F<$;F+=3){let L=Math.min(3,$-F);l(Number(_.slice(F,F+L)),L*3+1)}else if(v==="alphanumeric"){for(let F=0;F+1<$;F+=2)l(Ka[_.charCodeAt(F)]*45+Ka[_.charCodeAt(F+1)],11);$&1&&l(Ka[_.charCodeAt($-1)],6)}else for(let F=0;F<$;F++)l(B[F],8)}let f=i*8+a;f>o.capacity&&Ao("Capacity overflow"),a&&(n[i]=s<<8-a&255),f+=Math.min(4,o.capacity-f),f&7&&(f+=8-(f&7));for(let v=f>>>3,_=0;v<n.length;v++,_^=1)n[v]=_?17:236;let{words:u,numBlocks:c,shortBlocks:d,blockLen:p}=o,g=O3(u),b=[],y=[];for(let v=0,_=0;v<c;v++){let T=p+(v<d?0:1);b.push(n.subarray(_,_+T)),y.push(R3(b[v],g.gen,g.mul32)),_+=T}let k=new Uint8Array(n.length+u*c),w=0;for(let v=0;v<=p;v++)for(let _ of b)v<_.length&&(k[w++]=_[v]);for(let v=0;v<u;v++)for(let _ of y)k[w++]=_[v];return k}function U3(e,t){let r=e%2,o=t%2,n=e%3,s=n*(t%3)%3,a=r&o,i=0;return r===o&&(i|=1),o===0&&(i|=2),n===0&&(i|=4),(e+t)%3===0&&(i|=8),(Math.floor(t/2)+Math.floor(e/3))%2===0&&(i|=16),a+s===0&&(i|=32),(a+s)%2===0&&(i|=64),((r^o)+s)%2===0&&(i|=128),i}var F3=(()=>{let e=new Uint8Array(72);for(let t=0;t<12;t++)for(let r=0;r<6;r++)e[t*6+r]=U3(r,t);return e})();function D3(e,t){return F3[t%12*6+e%6]}var Y1=(()=>{let e=new Uint8Array(65536);for(let t=1;t<e.length;t++)e[t]=e[t>>>1]+(t&1);return e})(),Xa=e=>Y1[e&65535]+Y1[e>>>16],N3=new Int32Array(32);function q3(e){let t=[1431655765,858993459,252645135,16711935,65535];for(let r=0;r<5;r++){let o=t[r],n=1<<r;for(let s=0;s<32;s+=n<<1)for(let a=0;a<n;a++){let i=e[s+a],l=e[s+a+n],f=(i>>>n^l)&o;e[s+a]=i^f<<n,e[s+a+n]=l^f}}}var As=e=>{let t=e+31>>>5;return{size:e,words:t,v:new Int32Array(t*e)}},H3=(e,t,r)=>e.v[r*e.words+(t>>>5)]>>>(t&31)&1,vo=(e,t,r,o)=>{let n=r*e.words+(t>>>5),s=1<<(t&31);e.v[n]=o?e.v[n]|s:e.v[n]&~s};function n2(e,t){let{size:r,words:o,v:n}=e,s=N3;for(let a=0;a<r;a+=32)for(let i=0;i<o;i++){let l=Math.min(32,r-a);for(let f=0;f<l;f++)s[f]=n[(a+f)*o+i];s.fill(0,l),q3(s);for(let f=0,u=i*32;f<32&&u<r;f++,u++)t.v[u*t.words+(a>>>5)]=s[f]}}function Z1(e){let{size:t,words:r,v:o}=e,n=t&31?~(-1<<(t&31)):-1,s=0;for(let a=0;a<r;a++){let i=a===r-1?n:-1,l=o[3*r+a],f=-1,u=o[a]^o[r+a],c=o[r+a]^o[2*r+a],d=o[2*r+a]^l;for(let p=0,g=4*r+a;p<=t-5;p++,g+=r){let b=o[g],y=l^b,k=~(u|c|d|y)&i;k&&(s+=Xa(k)+2*Xa(k&f)),f=u,u=c,c=d,d=y,l=b}}return s}function J1(e){let{size:t,words:r,v:o}=e,n=t&31?~(-1<<(t&31)):-1,s=0;for(let a=0;a<r;a++){let i=a===r-1?n:-1,l=a,f=o[l],u=o[l+=r],c=o[l+=r],d=o[l+=r],p=o[l+=r],g=o[l+=r],b=o[l+=r],y=o[l+=r],k=o[l+=r],w=o[l+=r];for(let v=0;v<=t-11;v++){let _=o[l+=r],T=i&f&~u&c&d&p&~g&b&~(y|k|w|_),E=i&~(f|u|c|d)&p&~g&b&y&k&~w&_;s+=Xa(T)+Xa(E),f=u,u=c,c=d,d=p,p=g,g=b,b=y,y=k,k=w,w=_}}return s}function j3(e,t,r=1/0){let{size:o,words:n,v:s}=e,a=Z1(e)+Z1(t);if(a>=r)return a;let i=~(-1<<o-32*(n-1)-1),l=0,f=0;for(let p=0;p<o;p++)for(let g=0;g<n;g++){let b=s[p*n+g];if(f+=Xa(b),p===o-1)continue;let y=s[(p+1)*n+g],k=g+1<n?s[p*n+g+1]:0,w=g+1<n?s[(p+1)*n+g+1]:0,v=~(b^y),_=~(b^(b>>>1|k<<31)),T=~(y^(y>>>1|w<<31)),E=v&_&T;g===n-1&&(E&=i),l+=Xa(E)}let u=o*o,c=Math.ceil(Math.max(0,Math.abs(f*100-u*50)-u*5)/(u*5)),d=a+3*l+10*c;return d>=r?d:d+40*(J1(e)+J1(t))}function $3(e,t,r,o){let n=e.size,s=E3(r,o);for(let a=0;a<15;a++){let i=s>>a&1;a<6?vo(e,8,a,i):a<8?vo(e,8,a+1,i):a===8?vo(e,7,8,i):vo(e,14-a,8,i),a<8?vo(e,n-1-a,8,i):vo(e,8,n-15+a,i)}if(vo(e,8,n-8,1),t>=7){let a=C3(t);for(let i=0;i<18;i++){let l=a>>i&1,f=n-11+i%3,u=i/3|0;vo(e,f,u,l),vo(e,u,f,l)}}}var nc;function W3(e){let t=21+4*(e-1),r=As(t),o=new Uint8Array(t*t),n=(c,d,p)=>{vo(r,c,d,p),o[d*t+c]=1};for(let[c,d]of[[0,0],[t-7,0],[0,t-7]])for(let p=-1;p<8;p++)for(let g=-1;g<8;g++){let b=c+g,y=d+p;if(b<0||y<0||b>=t||y>=t)continue;let k=g>=0&&g<7&&p>=0&&p<7&&(g===0||g===6||p===0||p===6||g>1&&g<5&&p>1&&p<5);n(b,y,k?1:0)}let s=T3(e);for(let c of s)for(let d of s)if(!o[c*t+d])for(let p=-2;p<=2;p++)for(let g=-2;g<=2;g++){let b=Math.max(Math.abs(g),Math.abs(p))!==1;n(d+g,c+p,b?1:0)}for(let c=0;c<t;c++)o[6*t+c]||n(c,6,c%2===0?1:0),o[c*t+6]||n(6,c,c%2===0?1:0);for(let c=0;c<9;c++)c!==6&&(n(8,c,0),n(c,8,0)),c<8&&(n(t-1-c,8,0),n(8,t-1-c,0));if(e>=7)for(let c=0;c<18;c++){let d=t-11+c%3,p=c/3|0;n(d,p,0),n(p,d,0)}let a=[];for(let c=0;c<8;c++)a.push(As(t));let i=new Uint16Array(t*t),l=0;for(let c=t-1,d=-1,p=t-1;c>0;c-=2,d=-d)for(c===6&&(c=5);;p+=d){for(let g=0;g<2;g++){let b=c-g;if(o[p*t+b])continue;let y=p*r.words+(b>>>5);i[l++]=y<<5|b&31;for(let k=0,w=D3(b,p);w;k++,w>>=1)w&1&&(a[k].v[y]|=1<<(b&31))}if(p+d<0||p+d>=t)break}let f=new Int32Array(l>>>1);for(let c=0;c+1<l;c+=2){let d=i[c],p=i[c+1];d>>>5===p>>>5&&(d&31)===(p&31)+1&&(f[c>>>1]=d>>>5<<6|(p&31)<<1|1)}let u=a.map(c=>{let d=As(t);return n2(c,d),d.v});return{ver:e,tpl:r.v,pos:i.slice(0,l),pair:f,planes:a.map(c=>c.v),planesT:u,work:[As(t),As(t),As(t),As(t)]}}function V3(e,t,r,o,n=!1){(nc===void 0||nc.ver!==e)&&(nc=W3(e));let{tpl:s,pos:a,pair:i,planes:l,planesT:f,work:u}=nc,[c,d,p,g]=u;c.v.set(s);let b=Math.min(8*r.length,a.length);for(let w=0;w<b;w+=2){let v=r[w>>>3]>>>6-(w&7)&3;if(v===0)continue;let _=i[w>>>1];if(_&1)c.v[_>>>6]|=v<<(_>>>1&31);else{if(v&2){let T=a[w];c.v[T>>>5]|=1<<(T&31)}if(v&1){let T=a[w+1];c.v[T>>>5]|=1<<(T&31)}}}let y=o;if(y===void 0){n2(c,d);let w=1/0;for(let v=0;v<8;v++){let _=l[v],T=f[v];for(let R=0;R<p.v.length;R++)p.v[R]=c.v[R]^_[R],g.v[R]=d.v[R]^T[R];let E=j3(p,g,w);E<w&&(w=E,y=v)}}let k=l[y];for(let w=0;w<c.v.length;w++)c.v[w]^=k[w];return n||$3(c,e,t,y),c}var qm=(e,t)=>{if(typeof e!="number")throw new TypeError(`"${t}" expected number, got type=${typeof e}`);if(!Number.isSafeInteger(e))throw new RangeError(`"${t}" expected safe integer, got ${e}`);return e},Q1=(e,t)=>{if(typeof e!="string")throw new TypeError(`"${t}" expected string, got type=${typeof e}`);return e};function z3(e){let t=0;for(let r=0;r<e.length;r++){let o=e.charCodeAt(r);t+=o<128?1:o<2048?2:o>>10===54&&e.charCodeAt(r+1)>>10===55?(r++,4):3}return t}function G3(e){return e instanceof Uint8Array||ArrayBuffer.isView(e)&&e.constructor.name==="Uint8Array"&&"BYTES_PER_ELEMENT"in e&&e.BYTES_PER_ELEMENT===1}var K3=(e,t,r)=>e.map[t]>=0&&e.map[r]>=0&&H3(e.m,e.map[t],e.map[r])===1,s2=[10,27],a2=String.fromCharCode(s2[0]);function X3(e){let{m:t,W:r,map:o}=e,n=new Array(r),{words:s,v:a}=t;for(let i=0;i<r;i++){let l=o[i],f=new Array(r);if(l<0)for(let u=0;u<r;u++)f[u]=!1;else{let u=l*s;for(let c=0;c<r;c++){let d=o[c];f[c]=d>=0&&(a[u+(d>>>5)]>>>(d&31)&1)===1}}n[i]=f}return n}var Tl=["\u2588","\u2580","\u2584"," "],Y3=(()=>{let e=[];for(let t=0;t<256;t++)e.push(Tl[t>>6]+Tl[t>>4&3]+Tl[t>>2&3]+Tl[t&3]);return e})();function Z3(e){let{m:t,W:r,map:o}=e,{words:n,v:s}=t,a="";for(let i=0;i<r;i+=2){let l=o[i],f=i+1<r?o[i+1]:-2,u=l*n,c=f*n,d=0,p=0;for(let g=0;g<r;g++){let b=o[g],y=f===-2?1:0;b>=0&&(l>=0&&s[u+(b>>>5)]>>>(b&31)&1&&(y|=2),f>=0&&s[c+(b>>>5)]>>>(b&31)&1&&(y|=1)),d=d<<2|y,++p===4&&(a+=Y3[d],d=0,p=0)}for(let g=0;g<p;g++)a+=Tl[d>>2*(p-1-g)&3];a+=a2}return a}function J3(e){let t=e.W,r=String.fromCharCode(s2[1]),o=r+"[0m",n="";for(let s=0;s<t;s++){for(let a=0;a<t;a++)n+=K3(e,a,s)?`${r}[40m  ${o}`:`${r}[1;47m  ${o}`;n+=a2}return n}var Ga=e=>e<10?1:e<100?2:e<1e3?3:e<1e4?4:String(e).length,e2=e=>e<0?1+Ga(-e):Ga(e),Al;function Q3(e,t){let{m:r,W:o,map:n}=e,{words:s,v:a}=r,i=`<svg viewBox="0 0 ${o} ${o}" xmlns="http://www.w3.org/2000/svg" shape-rendering="crispEdges">`,l="",f=0,u=0,c=!1;for(let d=0;d<o;){let p=n[d];if(p<0){d++;continue}let g=p*s;if(!t){for(let k=0;k<o;k++){let w=n[k];w<0||!(a[g+(w>>>5)]>>>(w&31)&1)||(i+=`<rect x="${k}" y="${d}" width="1" height="1" />`)}d++;continue}let b=1;for(;d+b<o&&n[d+b]===p;)b++;(Al===void 0||Al.W!==o||Al.h!==b)&&(Al={W:o,h:b,cmds:new Array(2*(2*o+1)*9)});let y=Al.cmds;for(let k=0;k<o;){let w=n[k];if(w<0||!(a[g+(w>>>5)]>>>(w&31)&1)){k++;continue}let v=k;for(k++;k<o;){let B=n[k];if(B<0||!(a[g+(B>>>5)]>>>(B&31)&1))break;k++}let _=k-v,T=v-f,E=d-u,R=c&&e2(T)+e2(E)<=Ga(v)+Ga(d);if(R&&v>=10&&_<10&&(E===0||E===b)){let B=((E===0?0:2*o+1)+T+o)*9+_-1,$=y[B];$===void 0&&($=y[B]=`m${T} ${E}h${_}v${b}h-${_}Z`),l+=$}else{let B=R?`m${T} ${E}`:`M${v} ${d}`,$=Ga(v)<=Ga(_)?`H${v}`:`h-${_}`;l+=`${B}h${_}v${b}${$}Z`}f=v,u=d,c=!0}d+=b}return t&&(i+=`<path d="${l}"/>`),i+"</svg>"}function t2(e){let t=e.W,r=t*t,o=126,n=Math.floor(r/o),s=r%o,a=new Uint8Array(408+n*(o+2)+2+s+4),i=0,l=y=>{a[i++]=y&255,a[i++]=y>>>8};for(let y of[71,73,70,56,55,97])a[i++]=y;l(t),l(t),a[i++]=246,i+=2,a[i++]=255,a[i++]=255,a[i++]=255,i+=381,a[i++]=44,i+=4,l(t),l(t),a[i++]=0,a[i++]=7;let{m:f,map:u}=e,{words:c,v:d}=f,p=new Uint8Array(t),g=a.length-4-r,b=-2;for(let y=0,k=g;y<t;y++,k+=t){let w=u[y];if(w!==b&&(b=w,p.fill(0),w>=0)){let v=w*c;for(let _=0;_<t;_++){let T=u[_];T>=0&&(p[_]=d[v+(T>>>5)]>>>(T&31)&1)}}a.set(p,k)}for(let y=0,k=g;y<r;y+=o,k+=o){let w=r-y<o?r-y:o;a[i++]=w+1,a[i++]=128,a.copyWithin(i,k,k+w),i+=w}return s===0&&(a[i++]=1,a[i++]=128),a[i++]=1,a[i++]=129,a[i++]=0,a[i++]=59,a}function e8(e){let t=e,r;if(typeof t.toBase64=="function")r=t.toBase64();else{let o="";for(let n=0;n<t.length;n+=8192)o+=String.fromCharCode(...t.subarray(n,n+8192));r=btoa(o)}return"data:image/gif;base64,"+r}function t8(e,t="raw",r={}){if(Q1(e,"text"),Q1(t,"output"),typeof r!="object"||r===null||Array.isArray(r))throw new TypeError(`"opts" expected object, got type=${typeof r}`);let o=r.version;o!==void 0&&(o=o2(o));let n=r.ecc!==void 0?r.ecc:"medium";k3.includes(n)||Ao(`invalid ecc=${n}`);let s=r.encoding,a=s==="mixed",i=s===void 0||a?M3(e):s;if(El[i]||Ao(`invalid encoding=${i}`),i!=="byte"){let T=i==="numeric"?10:sc.length;for(let E=0;E<e.length;E++){let R=Ka[e.charCodeAt(E)];if(!(R>=0&&R<T)){let B=String.fromCodePoint(e.codePointAt(E));Ao(`Unknown letter: "${B}". Allowed: ${sc.slice(0,T)}`)}}}r.mask!==void 0&&(qm(r.mask,"opts.mask")<0||r.mask>7)&&Ao(`invalid mask=${r.mask}`);let l=r.textEncoder,f=o??40,u;if(l!==void 0){if(a&&Ao('"opts.textEncoder" is not supported with encoding=mixed'),i==="byte"&&(u=l(e),!G3(u)))throw new TypeError(`"opts.textEncoder" expected Uint8Array, got type=${typeof u}`)}else e.length*10>Hm(f,n).capacity*3&&Ao("Capacity overflow");let c=-1,d=[],p=0;for(o??=1;o<=f;o++){let T=(o+7)/17|0;if(T!==c){c=T,d=a?L3(e,T):[{type:i,text:e,utf8:u}],p=0;for(let{type:E,text:R,utf8:B}of d){let $=El[E],F=E==="byte"?B?B.length:z3(R):R.length;p+=4+$[T]+Math.ceil(F*$[4]/6)}}if(p<=Hm(o,n).capacity)break}o>f&&Ao("Capacity overflow");let g=V3(o,n,I3(o,n,d),r.mask),b=r.border===void 0?2:qm(r.border,"opts.border");if(b<=0)throw new RangeError(`invalid border=${b}`);let y=r.scale===void 0?1:qm(r.scale,"opts.scale");if(y<=0||y>1024)throw new RangeError(`invalid scale factor: ${y}`);let k=(g.size+2*b)*y,w=t==="ascii"||t==="gif"||t==="data-url"?4096:1024;if(k>w)throw new RangeError(`invalid opts: output is ${k}x${k} (max ${w}), reduce border/scale`);let v=new Int32Array(k);for(let T=0;T<k;T++){let E=Math.floor(T/y)-b;v[T]=E>=0&&E<g.size?E:-1}let _={m:g,W:k,map:v};return t==="raw"?X3(_):t==="ascii"?Z3(_):t==="term"?J3(_):t==="svg"?Q3(_,r.optimize===void 0?!0:r.optimize):t==="gif"?t2(_):t==="data-url"?e8(t2(_)):Ao(`Unknown output: ${t}`)}var i2=t8;var r7=Vn(void 0);var l2=200,r8=24;var f2=({kind:e,text:t,picture:r})=>r?l2/4:e==="address"?16:t.length;function o8(e){let t=[],r=l2;for(let o of e){let{kind:n,text:s,picture:a}=o;if(r<=0)return{shown:t,isCut:!0};if(s.length>r&&!a&&n!=="number"&&n!=="address")return{shown:[...t,{kind:n,text:s.slice(0,r).replace(/\p{Cs}$/u,"")}],isCut:!0};t.push(o),r-=f2(o)}return{shown:t,isCut:!1}}function n8(e){let t=[[]];for(let r of e)t.at(-1).push(r),r.kind==="sign"&&r.text===", "&&t.push([]);return t}function s8({of:e}){let t=`${e.format}, ${e.width}\xA0\xD7\xA0${e.height}, ${Eu(e.bytes.length)}`;return h("span",{class:"picture",children:[h("img",{src:Xr(()=>ju(e),[e.bytes]),alt:"A picture"}),h("small",{children:t})]})}function u2({of:e}){let t=Rr(Pn)?.address_prefix??"",[r,o]=Le(!1),n=e.type==="string"&&e.plain.trim()!==""?e.plain:void 0,{shown:s,isCut:a}=o8(n?[{kind:"text",text:n}]:So(e,t)),i=s.reduce((u,c)=>u+f2(c),0)>r8,l=s.some(({picture:u})=>u),f=({kind:u,text:c,picture:d})=>d?h(s8,{of:d}):u==="address"?h(On,{of:c}):h("bdi",{"data-kind":u,children:Ke(c)});return h("span",{class:n?"foreign":"value","data-long":i||void 0,children:[(a||l)&&r?h("bdi",{children:Ke(n??Wu(e,t))}):n8(s).map(u=>h("span",{class:"phrase",children:u.map(f)})),(a||l)&&h("button",{type:"button",class:"inline",onClick:()=>o(!r),children:r?"show less":a?"\u2026 show all":"show bytes"})]})}function a8({description:e},t){let r=gl(e,t.method);return ks(r&&{tuple:r.arguments.map(({type:o})=>o)},t.arguments)}function c2({of:e,to:t,description:r}){let o=h(ir,{text:$b(r,e.method)});return h("span",{class:"call",children:[h("code",{children:t?h("a",{href:t,children:o}):o}),h(u2,{of:a8({description:r},e)})]})}function jm(e){if(!/^ff([0-9a-f]{2}){4,}$/.test(e))return;let t=Re(e);return{method:new DataView(t.buffer).getUint32(1,!0),arguments:t.subarray(5)}}var d2={name:"",text:"",state:[],methods:[]};function p2(e){let t=[...new Set(e)].sort(),r=async n=>JSON.parse((await cl("smt_getObject",{object:n})).description),{reply:o}=Ut(()=>Promise.all(t.map(n=>r(n).catch(()=>d2))),t.join());return n=>o?.[t.indexOf(n)]??d2}function i8(e,t,r){let o=r?.prices&&Wr(t)?o1(Cu(e),r.address_prefix):void 0;if(!(!o||Ib(r,t)!==t))return h(ke,{children:[o.goods," for ",o.holder?h(On,{of:o.holder}):"the payer"]})}function m2({hex:e,payee:t,description:r}){let[o,n]=[jm(e),Rr(Pn)];return!r||!o?i8(e,t,n)??h(ir,{text:Cu(e)}):n?h(c2,{of:o,description:r}):h("i",{class:"quiet",children:"a call"})}function h2(e){if(!(e.payer!==e.payee||e.amount!=="0"))return e.memo===""?"Cancellation":"Revocation"}function l8({id:e,direction:t,counterparty:r,collected:o,returned:n,adjusted:s,epoch:a=""},i){return o?h(ke,{children:["fees and gas of epoch ",h(Ia,{of:a})]}):s?"adjusted by a restart":n?"returned":Wr(t==="out"?i:r)?"by an object":h(yt,{of:e,to:"payment"})}var g2=({direction:e,counterparty:t},r)=>e==="out"?t:r;function f8({id:e,stage:t},r){return r.some(n=>n.refusal&&Pu(e)===e&&n.id===Kp(e))?h(Wo,{tone:"bad",children:"refused"}):h(Wo,{children:Ke(t)})}function u8({memo:e,refusal:t},r,o){return t?h("span",{class:"trouble",children:h(ir,{text:t.text?`${t.kind}: ${t.text}`:t.kind})}):e?h(m2,{hex:e,payee:r,description:o}):null}var c8=(e,t,r)=>[{name:"Payment",cell:o=>l8(o,e)},{name:"Date",cell:({time:o})=>h(Mu,{us:Date.parse(o)*1e3})},{name:"From or to",cell:({counterparty:o})=>h(On,{of:o})},{name:"Amount",align:"right",cell:({direction:o,amount:n,fee:s})=>h(ke,{children:[h("b",{children:h(It,{of:n,sign:n==="0"?void 0:o==="out"?"\u2212":"+"})}),s&&h("small",{class:"quiet",children:[" ","and a fee of ",h(It,{of:s})]})]})},{name:"Stage",cell:o=>f8(o,t)},{name:"Memo or call",wide:!0,cell:o=>{let n=g2(o,e),s=h2({...o,payer:e,payee:o.counterparty});return s?h(Wo,{children:s.toLowerCase()}):u8(o,n,r(n))}}];function x2({address:e}){let{cursor:t,back:r,towards:o}=ll(e),{reply:n,error:s}=ws("smt_getAccountHistory",{address:e,limit:20,before:t},t?void 0:2e3),a=n?.first_epoch?void 0:n?.next,i=(n?.entries??[]).filter(({memo:f})=>jm(f)).map(f=>g2(f,e)).filter(Wr),l=p2(i);return h(lt,{title:"Payments",note:`Newest first.${Rr(La)?" Open a payment to verify it.":""}`,actions:h(ys,{}),flush:!0,children:[n?h(Bu,{label:"Payments",columns:c8(e,n.entries,f=>Wr(f)?l(f):void 0),rows:n.entries,keyOf:({id:f,direction:u,collected:c,epoch:d})=>`${f} ${u} ${c&&d}`,empty:"None yet. A payment appears here a second or two after it is final."}):h(ar,{of:s,what:"Payments"}),h(il,{back:r,next:o(a),children:n?.first_epoch==="1"?"Payments from before the network's restart are only in its old archive.":n?.first_epoch&&h(ke,{children:["This node keeps payments from epoch ",h(Ia,{of:n.first_epoch})," on."]})})]})}var b2=3e3,y2=12,w2=120;function _2({asset:e,ask:t,number:r}){let{network:o}=it(),{decimals:n}=e,s=n===void 0?void 0:{name:"tokens",decimals:n};return h("details",{children:[h("summary",{children:"Send"}),h(vr,{submit:({to:l="",amount:f=""})=>{let u=r??Ma(f,s),c=[ue(l.trim(),o.address_prefix),u];t({network:o.hash,payee:e.address,method:Ha,arguments:Io(c)})},children:[h(lr,{label:"To",name:"to"}),r===void 0&&h(lr,{label:s?"Amount":"Amount, in the token's smallest units",name:"amount",inputMode:"decimal"}),h("button",{children:"Continue"})]})]})}function d8({asset:e,ask:t}){let{address:r}=it(),{reply:o,error:n}=Ut(async()=>gm(e,r),r,b2);return o===void 0?h(ar,{of:n,what:"Your tokens"}):h(ke,{children:[h("b",{class:"figure",children:Vu(e,o)}),o>0n&&h(_2,{asset:e,ask:t})]})}function p8({asset:e,number:t}){let{reply:r,error:o}=Ut(async()=>e1(e,t),String(t));if(!r)return h(ar,{of:o,what:"Its content"});let[n,s]=[Hu(r),new TextDecoder().decode(r)];if(n)return h("img",{src:ju(n),alt:`Inscription ${t}`});let a=s.includes("\uFFFD")?`0x${le(r)}`:JSON.stringify(s);return h($a,{text:a.slice(0,w2)+(a.length>w2?"\u2026":"")})}function m8({asset:e,ask:t}){let{address:r}=it(),{cursor:o=null,back:n,towards:s}=ll(r),a={after:o,until:null,limit:y2},i=async()=>Qb(e,r,a),{reply:l,error:f}=Ut(i,`${r} ${o}`,b2);return l?h(ke,{children:[l.items.length===0&&h("p",{children:"You hold none of its inscriptions."}),l.items.slice(0,y2).map(u=>h("div",{class:"inscription",children:[h("b",{children:["Inscription ",String(u)]}),h(p8,{asset:e,number:u}),h(_2,{asset:e,ask:t,number:u})]},String(u))),h(il,{back:n,next:s(l.next??void 0)})]}):h(ar,{of:f,what:"Your inscriptions"})}function h8({address:e,ask:t}){let{network:r}=it(),{reply:o,error:n}=Ut(()=>bl(r,e),e),s=o?.kind==="token"?d8:m8;return h("div",{class:"holding stack",children:[o?h(Ss,{of:o}):h(yt,{of:e,full:!0}),o?h(s,{asset:o,ask:t}):h(ar,{of:n,what:"This asset"}),h("button",{class:"small",onClick:()=>ja(e,!1),children:"Take off the list"})]})}function k2({ask:e}){let{network:t}=it(),[r,o]=Le(0),n=async s=>{let a=s.asset.trim().toLowerCase();ue(a,t.address_prefix),ja((await bl(t,a)).address,!0),o(r+1)};return h(lt,{id:"assets",title:"Tokens and inscriptions",actions:h(ys,{}),children:[ro(zo).map(s=>h(h8,{address:s,ask:e},s)),h("p",{class:"quiet",children:"The wallet shows only the assets that you add. Your recovery phrase restores what you hold, but not this list, so keep the addresses."}),h(vr,{submit:n,children:[h(lr,{label:"Address of a token or a collection",name:"asset"}),h("button",{children:"Add"})]},r)]})}var S2=[5,19],$m=({phrase:e})=>h("ol",{class:"words",translate:!1,children:e.split(" ").map(t=>h("li",{children:t}))});function v2(){let e={type:"password",autocomplete:"new-password"};return h(ke,{children:[h("p",{class:"quiet",children:"A passphrase encrypts the wallet in this browser. You enter it for each payment."}),h(lr,{label:"New passphrase",name:"passphrase",...e}),h(lr,{label:"The same again",name:"again",...e}),h("button",{class:"primary",children:"Open the wallet"})]})}function A2(e,{passphrase:t="",again:r}){if(t.length<Lm)throw new Error(`The passphrase needs at least ${Lm} characters.`);if(t!==r)throw new Error("The two passphrases differ.");return $1(e,t)}function g8(){let[e]=Le(q1),[t,r]=Le(!1);return t?h(lt,{title:"Finish your wallet",children:h(vr,{submit:n=>{for(let s of S2)if(n[`word${s}`].trim().toLowerCase()!==e.split(" ")[s-1])throw new Error(`That is not word ${s}. Look at the words again.`);return A2(e,n)},children:[S2.map(n=>h(lr,{label:`Word ${n} of your phrase`,name:`word${n}`})),h(v2,{}),h("button",{type:"button",onClick:()=>r(!1),children:"Show the words again"})]})}):h(lt,{title:"Write down your recovery phrase",children:[h("p",{children:"Only these words bring your wallet back if this browser loses its data. Anybody who knows them can spend your money, so never enter them on another site."}),h($m,{phrase:e}),h("button",{class:"primary",onClick:()=>r(!0),children:"I have written them down"})]})}var x8=()=>h(lt,{title:"Recover your wallet",children:h(vr,{submit:e=>A2(H1(e.phrase),e),children:[h(xs,{label:"Recovery phrase",children:h("textarea",{name:"phrase",rows:4,required:!0,autocomplete:"off",autocapitalize:"off",spellcheck:!1})}),h(v2,{})]})});function T2({hasRequest:e}){let[t,r]=Le();return h(Vt,{title:"Wallet",subtitle:e&&"You need a wallet before you see the request.",children:[t==="create"&&h(g8,{}),t==="recover"&&h(x8,{}),t?h("button",{onClick:()=>r(void 0),children:"Back"}):h(lt,{children:[h("p",{children:"A wallet holds your money, tokens and inscriptions. No site can spend them unless you approve."}),h("button",{class:"primary",onClick:()=>r("create"),children:"Make a new wallet"}),h("button",{onClick:()=>r("recover"),children:"Enter a recovery phrase"})]}),h(Pe,{tone:"warn",children:["Whoever hosts ",h("b",{children:location.host})," could change this page and steal your key. Keep here only what you would trust them with."]})]})}function y8(){let{address:e}=it(),t=Nu(e);return h(lt,{title:"Balance",children:[h(qb,{of:t}),Na(t.unverified)&&h(hl,{of:t.unverified,what:"The signed state"}),t.live?h("div",{class:"figure",children:h(Nb,{of:t})}):h(ar,{of:t.error,what:"Your balance"}),h("div",{id:"address",children:h(yt,{of:e,full:!0})}),h(Gu,{})]})}function Wm({ask:e,given:t}){let{network:r}=it(),[o,n]=Le(!1),s=({to:i="",amount:l="",memo:f})=>{if(o)return void(location.hash=jr(ms(i)));let u=i.trim();ue(u,r.address_prefix);let c={payee:u,amount:Ma(l,r.currency),memo:f};e(ms(jr({...t,...c,network:r.hash})))},a=i=>n(/smt:/.test(i.target.value));return h(lt,{id:"send",title:"Send",children:h(vr,{submit:s,children:[h(lr,{label:"Address, or a request",name:"to",defaultValue:t?.payee,onInput:a}),!o&&h(ke,{children:[h(lr,{label:`Amount in ${r.currency?.name??"base units"}`,name:"amount",inputMode:"decimal"}),h(lr,{label:"Memo, which everybody can read",name:"memo",required:!1,defaultValue:t?.memo})]}),h("button",{class:"primary",children:"Continue"})]})})}function w8(){let{network:e,address:t}=it(),[r,o]=Le(),n=jr({network:e.hash,payee:t,amount:r}),s=`${location.origin}${location.pathname}#${n}`,a=({amount:i})=>o(i?Ma(i,e.currency):void 0);return h(lt,{id:"receive",title:"Receive",children:[h("img",{class:"code",src:i2(s,"data-url",{scale:4,border:4}),alt:"A QR code of the link"}),h("p",{children:["A link to pay you ",r?Cn(r,e.currency):"any amount"," ",h(sl,{text:s,what:"the link"})]}),h(vr,{submit:a,children:[h(lr,{label:"Amount to ask for",name:"amount",inputMode:"decimal",required:!1}),h("button",{children:"Update the code"})]})]})}function b8(){let{vault:e}=it(),[t,r]=Le();return h(lt,{id:"backup",title:"Recovery phrase",note:"It also opens this wallet on the command line.",children:[t?h(ke,{children:[h($m,{phrase:t}),h("button",{onClick:()=>r(void 0),children:"Hide the words"})]}):h(vr,{submit:async({passphrase:n})=>r(await oc(e,n)),children:[h(zu,{}),h("button",{children:"Show the words"})]}),h("button",{class:"danger",onClick:()=>confirm("Delete the wallet from this browser? Only its recovery phrase brings it back.")&&W1(e),children:"Delete the wallet from this browser"})]})}var _8=["Assets","Send","Receive","History","Backup"];function E2({ask:e}){let{address:t}=it(),[r,o]=Le("Assets");return h(Vt,{title:"Wallet",children:[h(y8,{}),h("nav",{class:"tabs","aria-label":"Sections",children:_8.map(n=>h("button",{"aria-current":n===r?"page":void 0,onClick:()=>o(n),children:n}))}),r==="Assets"&&h(k2,{ask:e}),r==="Send"&&h(Wm,{ask:e}),r==="Receive"&&h(w8,{}),r==="History"&&h(x2,{address:t}),r==="Backup"&&h(b8,{})]})}function C2(e){return new Promise(t=>{let r=({source:o,origin:n,data:s})=>{if(o!==e)return;removeEventListener("message",r),window.opener=null;let a=!1,i=l=>{!a&&Vm(n)&&e.postMessage(l,n),a=!0};t({origin:n,message:Object(s),reply:i})};addEventListener("message",r),e.postMessage("ready","*")})}var Vm=e=>/^https?:\/\//.test(e);var ac=new zt(void 0),k8=0,ic=(e,t)=>ac.set({number:k8++,sender:e,message:t});function S8(){history.replaceState(null,"",location.pathname),ac.set(void 0)}var B2=e=>({kind:e,reply(){},leave:S8}),v8=e=>ic(B2("user"),{request:jr(e)});function P2(){location.hash.startsWith("#smt:")&&ic(B2("link"),{request:location.hash})}async function A8(e,{sender:t,message:r}){if(t.origin&&!Vm(t.origin))throw new M("bad_request","the page that asks has no origin");let o=typeof r.connect=="string"?void 0:ms(typeof r.request=="string"?r.request:"");if(t.kind==="site"&&(o?.network??r.connect)!==e.hash)throw new M("wrong_network","the request is for another network");return o?s1(e,o):"connect"}function R2({network:e,children:t}){let r=ro(za);if(!r)return h(T2,{hasRequest:ac.value!==void 0});let o=pa(Re(r.publicKey),e.address_prefix);return h(um.Provider,{value:{network:e,vault:r,address:o},children:t},o)}function Ts({children:e,leave:t}){return h(Vt,{title:"Wallet",children:[h(Pe,{tone:"bad",children:e}),t&&h("button",{onClick:t,children:"Close"})]})}var zm=({what:e})=>h(Vt,{title:"Wallet",subtitle:`${e} \u2026`,children:h(Ou,{})});function T8(e){let t=dl(e);throw new M(sa(t)?"unproven":t.kind,t.message)}function E8({network:e,of:t}){let{sender:r}=t,{reply:o,error:n}=Ut(()=>A8(e,t).catch(T8),"");return bt(()=>{n&&r.reply({error:{kind:n.kind,message:n.message,signed:!1}})},[n]),n?h(Ts,{leave:r.leave,children:["Nothing was signed: ",Ke(n.message),"."]}):o===void 0?h(zm,{what:"Checking the request"}):h(R2,{network:e,children:o==="connect"?h(z1,{sender:r}):o.request.payee?o.call||o.request.amount?h(K1,{sender:r,plan:o}):h(Vt,{title:"Choose the amount",children:[h(Wm,{given:o.request,ask:s=>ic(r,{request:jr(s)})}),h("button",{onClick:r.leave,children:"Close"})]}):h(G1,{sender:r,plan:o})})}function C8({isForSite:e}){let{reply:t,error:r}=fm(),o=ro(ac);return!t&&r?h(Ts,{children:["The network is out of reach: ",Ke(r.message),"."]}):t?h(Pn.Provider,{value:t,children:h(La.Provider,{value:!1,children:[o?h(E8,{network:t,of:o},o.number):e?h(zm,{what:"Waiting for the site"}):h(R2,{network:t,children:h(E2,{ask:v8})}),h("footer",{children:[t.kind!=="value"&&h(Wo,{tone:"warn",children:"Play money"})," Network"," ",h(yt,{of:t.hash})]})]})}):h(zm,{what:"Connecting to the network"})}function O2(){try{localStorage.length,N1(),Lu(),zo.set(pl());return}catch(e){return e instanceof M?`This wallet cannot start, because ${e.message}. Keep this site's data.`:"This wallet needs to store data, which this browser does not allow."}}function P8(){if(top!==self)return h(Ts,{children:"This wallet does not run inside another page."});if(!isSecureContext)return h(Ts,{children:"This wallet runs only at an https:// address."});if(!Ua("smt-genesis"))return h(Ts,{children:"This copy of the wallet names no network."});let e=O2();if(e)return h(Ts,{children:e});addEventListener("storage",()=>O2()&&location.reload());let t=location.hash==="#site";return t&&!window.opener?h(Ts,{leave:()=>close(),children:"This window has lost its site. Close it, and try again there."}):(t?C2(window.opener).then(({origin:r,message:o,reply:n})=>ic({kind:"site",origin:r,reply:n,leave:()=>close()},o)):(window.opener=null,P2(),addEventListener("hashchange",P2)),h(C8,{isForSite:t}))}Ih(h(bb,{children:P8()}),document.body);
/*! smt-node: MIT OR Apache-2.0. This file also contains the following packages. */
/*! @fontsource-variable/inter 6.0.3

Copyright 2020 The Inter Project Authors (https://github.com/rsms/inter)

This Font Software is licensed under the SIL Open Font License, Version 1.1.
This license is copied below, and is also available with a FAQ at:
https://scripts.sil.org/OFL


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
/*! @noble/curves 2.5.2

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
/*! @scure/base 2.5.1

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
/*! @scure/bip39 2.5.0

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
/*! @noble/hashes 2.5.0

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
/*! cborg 7.0.1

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
/*! lucide 1.98.0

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
/*! qr 0.7.3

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
